name: gantrycd-ls
description: Fails a pull request in which one OpenTofu or Terraform stack harms another
branding:
  icon: shield
  color: blue

inputs:
  working-directory:
    description: The directory in which the commands run. The other paths start there
    default: .
  refresh:
    description: Whether to fetch all remote states first, with the credentials of the job
    default: "false"
  modules:
    description: Whether to download remote modules first. By default, the same as `refresh`
  all-workspaces:
    description: Whether `refresh` fetches all Terraform workspaces, and not only `default`
    default: "true"
  require-states:
    description: Whether a stack without a current state fails the job
    default: "false"
  require-modules:
    description: Whether a failed download of a module fails the job. It also turns `modules` on
    default: "false"
  plans:
    description: Real plans, one STACK=FILE on each line. FILE is the output of `show -json PLAN`
  before-apply:
    description: Whether the job fails if a stack in `plans` must wait for the apply of another stack
    default: "false"
  baseline:
    description: A file of `check --write-baseline`. Only new findings and new harm are reported
  since:
    description: A commit or branch, such as HEAD^ in a pull request or after its merge, and github.event.merge_group.base_sha in a merge queue. Only new findings and new harm are reported, also for stacks without a state
  paths:
    description: Reports only problems in these paths, one on each line
  fail-on:
    description: The lowest severity that fails the job, or `never`
    default: warning
  sarif:
    description: Also writes the findings to this file, for code scanning
  cache:
    description: Whether GitHub's cache keeps the stored states and the analysis. Each pull request can read it, so `auto` keeps them only in private repositories. Only `false` also leaves out a binary that the action has built
    default: auto
  check:
    description: With `false`, the action only installs gantrycd-ls for later steps
    default: "true"
  version:
    description: The release to install. By default, that of the action's version. If there is none, the action builds its own sources
  release-url:
    description: The directory with the archives and SHA256SUMS. By default, the release of this version in the repository of the action
  sha256:
    description: The checksum of the archive. It replaces the one in SHA256SUMS

outputs:
  exit-code:
    description: 0 for no problems, 1 for problems, 2 if the check could not run or a state or a required module is missing
    value: ${{ steps.check.outputs.exit-code }}
  summary-file:
    description: The path of the summary in Markdown, which fits into a comment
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
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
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
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ steps.sources.outputs.directory }}
        key: ${{ steps.sources.outputs.key }}
    - name: Restore the cache
      if: steps.cache.outputs.key
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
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
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ steps.cache.outputs.directory }}
        key: ${{ steps.cache.outputs.key }}
