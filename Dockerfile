# An image of gantrycd-ls for pipelines:
#
#   docker build -t gantrycd-ls .
#   docker run --rm --user "$(id -u):$(id -g)" -v "$PWD:/workspace" gantrycd-ls check
#
# `--user` must be the owner of the state files, because often only the owner can read them.
FROM rust:1.100.1-alpine AS build
RUN apk add --no-cache build-base
WORKDIR /source
COPY . .
RUN cargo build --profile dist --locked --bin gantrycd-ls

FROM alpine:3
# `check --since` runs git
RUN apk add --no-cache git
# Git refuses a repository of another owner, and each pipeline mounts its checkout at another path.
RUN git config --system safe.directory '*'
COPY --from=build /source/target/dist/gantrycd-ls /usr/local/bin/gantrycd-ls
COPY LICENSE-APACHE LICENSE-MIT docs/THIRD-PARTY-NOTICES.txt /usr/share/licenses/gantrycd-ls/
WORKDIR /workspace
# a container does not keep its cache
ENV GANTRYCD_LS_NO_CACHE=1
USER nobody
ENTRYPOINT ["gantrycd-ls"]
CMD ["check"]
