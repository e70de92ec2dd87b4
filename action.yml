name: gantrycd-ls
description: Checks pull requests for conflicts and breaking changes between Terraform or OpenTofu stacks
branding:
  icon: shield
  color: blue

inputs:
  working-directory:
    description: The directory to run in. Other paths are relative to it
    default: .
  refresh:
    description: Whether to fetch remote state for all stacks first, using the job's credentials
    default: "false"
  modules:
    description: Whether to download remote modules first. Defaults to the value of `refresh`
  all-workspaces:
    description: Whether `refresh` fetches all Terraform workspaces rather than just `default`
    default: "true"
  require-states:
    description: Whether to fail the job if a stack lacks current state
    default: "false"
  require-modules:
    description: Whether to fail the job if a module can't be downloaded. Implies `modules`
    default: "false"
  plans:
    description: Real plans to check, one STACK=FILE per line. FILE is the output of `show -json PLAN`
  before-apply:
    description: Whether to fail the job if a stack in `plans` needs another stack to be applied first
    default: "false"
  baseline:
    description: A baseline file created by `check --write-baseline`. Only findings that are new or have a new impact are reported
  since:
    description: The commit or branch to compare with, such as HEAD^ in a pull request or after it is merged, or github.event.merge_group.base_sha in a merge queue. Only findings that are new or have a new impact are reported. Works even for stacks without state
  paths:
    description: Only report problems in these paths, one per line
  fail-on:
    description: The minimum severity that fails the job, or `never`
    default: warning
  sarif:
    description: Also write the findings to this SARIF file, for code scanning
  cache:
    description: Whether to keep cached state and analysis results in the GitHub Actions cache. Any pull request can read that cache, so `auto` only does this in private repositories. A binary built by the action is cached unless this is `false`
    default: auto
  check:
    description: Set to `false` to only install gantrycd-ls for later steps
    default: "true"
  version:
    description: The release to install. Defaults to the action's own version, which is built from source if it has no release
  release-url:
    description: The URL of the directory that contains the release archives and SHA256SUMS. Defaults to this version's release in the action's repository
  sha256:
    description: The expected checksum of the archive, used instead of the one in SHA256SUMS

outputs:
  exit-code:
    description: 0 if there are no problems, 1 if there are, and 2 if the check could not run, or state or a required module is missing
    value: ${{ steps.check.outputs.exit-code }}
  summary-file:
    description: The path to a Markdown summary that is short enough to post as a comment
    value: ${{ steps.check.outputs.summary-file }}

# Inputs reach the scripts only through the environment, so the shell never runs them as code.
runs:
  using: composite
  steps:
    - name: Choose the cache
      id: cache
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/.github/action/cache"
      working-directory: ${{ inputs.working-directory }}
      env:
        IS_PRIVATE: ${{ github.event.repository.private }}
        INPUT_CACHE: ${{ inputs.cache }}
        INPUT_CHECK: ${{ inputs.check }}
        INPUT_REFRESH: ${{ inputs.refresh }}
        INPUT_ALL_WORKSPACES: ${{ inputs.all-workspaces }}
    - name: Install gantrycd-ls
      id: install
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/.github/action/install"
      env:
        ACTION_REPOSITORY: ${{ github.action_repository }}
        INPUT_VERSION: ${{ inputs.version }}
        INPUT_RELEASE_URL: ${{ inputs.release-url }}
        INPUT_SHA256: ${{ inputs.sha256 }}
    - name: Copy the sources
      id: sources
      if: steps.install.outputs.needs-build
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/.github/action/copy-sources"
    - name: Restore the binary
      if: steps.install.outputs.needs-build && steps.cache.outputs.restore-binary
      uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
      with:
        path: ${{ steps.sources.outputs.directory }}
        key: ${{ steps.sources.outputs.key }}
    - name: Build gantrycd-ls
      id: build
      if: steps.install.outputs.needs-build
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/.github/action/build"
      env:
        SOURCES: ${{ steps.sources.outputs.sources }}
        KEY: ${{ steps.sources.outputs.key }}
        DIRECTORY: ${{ steps.sources.outputs.directory }}
    # The binary is saved before `refresh`, which runs programs of the repository.
    - name: Save the binary
      if: steps.build.outputs.is-new && steps.cache.outputs.save
      uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
      with:
        path: ${{ steps.sources.outputs.directory }}
        key: ${{ steps.sources.outputs.key }}
    - name: Restore the cache
      if: steps.cache.outputs.key
      uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
      with:
        path: ${{ steps.cache.outputs.directory }}
        key: ${{ steps.cache.outputs.key }}
        # A job that runs only in pull requests needs the entry of another job of the default branch.
        restore-keys: |
          ${{ steps.cache.outputs.job-prefix }}
          ${{ steps.cache.outputs.prefix }}
    - name: Check the stacks
      id: check
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/.github/action/check"
      working-directory: ${{ inputs.working-directory }}
      env:
        INPUT_CHECK: ${{ inputs.check }}
        INPUT_REFRESH: ${{ inputs.refresh }}
        INPUT_MODULES: ${{ inputs.modules }}
        INPUT_ALL_WORKSPACES: ${{ inputs.all-workspaces }}
        INPUT_REQUIRE_STATES: ${{ inputs.require-states }}
        INPUT_REQUIRE_MODULES: ${{ inputs.require-modules }}
        INPUT_PLANS: ${{ inputs.plans }}
        INPUT_BEFORE_APPLY: ${{ inputs.before-apply }}
        INPUT_BASELINE: ${{ inputs.baseline }}
        INPUT_SINCE: ${{ inputs.since }}
        INPUT_PATHS: ${{ inputs.paths }}
        INPUT_FAIL_ON: ${{ inputs.fail-on }}
        INPUT_SARIF: ${{ inputs.sarif }}
        CACHE_DIRECTORY: ${{ steps.cache.outputs.directory }}
    - name: Save the cache
      if: always() && steps.cache.outputs.key && steps.cache.outputs.save && steps.check.outputs.save
      uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
      with:
        path: ${{ steps.cache.outputs.directory }}
        key: ${{ steps.cache.outputs.key }}
