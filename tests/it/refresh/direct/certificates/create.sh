#!/bin/sh
# Writes the certificates of the gateway into the current directory. The authority's key is not kept.
set -eu
out=$PWD
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > settings <<'END'
[test]
database = issued
new_certs_dir = .
rand_serial = yes
default_md = default
default_startdate = 20200101000000Z
default_enddate = 21200101000000Z
policy = policy
[policy]
commonName = supplied
[authority]
basicConstraints = critical, CA:TRUE
[host]
basicConstraints = CA:FALSE
subjectAltName = DNS:*.cloud.test, DNS:*.blob.cloud.test
END
touch issued

sign() {
  name=$1
  shift
  openssl req -new -key "$name.key" -subj "/CN=$name" -out request
  openssl ca -batch -notext -config settings -name test -keyfile authority.key \
    -extensions "$name" -in request -out "$out/$name.pem" "$@"
}

openssl genpkey -algorithm ed25519 -out authority.key
sign authority -selfsign
# The key of gateway.rs.
printf '\060\056\2\1\0\060\5\6\3\053\145\160\4\042\4\040' > host.key
head -c 32 /dev/zero >> host.key
sign host -cert "$out/authority.pem"
