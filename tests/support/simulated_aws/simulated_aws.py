#!/usr/bin/env python3
"""Runs `terraform` or `tofu` with a simulated AWS: no network, no account, real plans and real states.

    simulated_aws.py tofu init
    simulated_aws.py tofu apply -auto-approve
    simulated_aws.py --serve    # prints TF_REATTACH_PROVIDERS, and serves until its input ends

The real program evaluates the configuration, and this provider answers for AWS. It knows the schemas of all resources and data sources of
hashicorp/aws 6.47.0 (schemas.json.gz), and a few of the random, null, tls, archive, local, http, external and time providers.

What is simulated:
- Null values disappear from `tags`. `tags_all` is `default_tags` overlaid with `tags`. A state never has the tags of `ignore_tags`.
- A refresh reports every tag of an object in `tags`, except those that equal the current `default_tags`. So `ignore_changes = [tags]` keeps the
  old value of an edited default tag. The tags were compared with those of the real hashicorp/aws 5.100.0.
- `arn` follows AWS's form for the types in FORMS and ARNS, and a general form for the others. A resource and a data source with the same name or id
  get the same ARN.
- OpenTofu and Terraform from 1.12 on record the Terraform identity of the types that have one in hashicorp/aws 6.58.0.
- Each provider configuration (`alias`) has its own default tags, region and account. The account is that of `assume_role` or `allowed_account_ids`.
- Nothing is validated beyond the schema, and nothing is stored: the state file is the cloud.
- An object stays the same if its provider configuration changes to another region. The real provider 5 does not find it there and creates a new one.

Needs Python 3.15 with the packages grpcio and msgpack. SIMULATED_AWS_ACCOUNT sets the account (default 111122223333). SIMULATED_AWS_TYPES lists
the AWS types to serve, separated by spaces; a short list saves about a second for each command.
SIMULATED_AWS_KEYS lists the keys of the maps that data sources return, such as `tags` and the `result` of `external`.
"""
import concurrent.futures, contextlib, copy, gzip, hashlib, json, os, re, signal, subprocess, sys, uuid

import grpc
import msgpack

HERE = os.path.dirname(os.path.abspath(__file__))
UNKNOWN = msgpack.ExtType(0, b'\0')
ZONES = 'abc'
ACCOUNT = os.environ.get('SIMULATED_AWS_ACCOUNT', '111122223333')

# The types of the random edits. `{name=default}` is an argument. This table proves nothing about AWS: tests/real/tools/provider does.
FORMS = {
    'aws_cloudwatch_log_group': {'arn': 'arn:aws:logs:{region}:{account}:log-group:{name}'},
    'aws_iam_user': {'arn': 'arn:aws:iam::{account}:user{path=/}{name}', 'renames': True},
    'aws_kms_alias': {'arn': 'arn:aws:kms:{region}:{account}:{name}'},
    'aws_sqs_queue': {'arn': 'arn:aws:sqs:{region}:{account}:{name}'},
}
PLACEHOLDER = re.compile(r'\{(\w+)(?:=([^}]*))?\}')
# The ARNs with a part that AWS chooses.
ARNS = {
    'aws_caller_identity': 'iam::{account}:user/simulated',
    'aws_vpc': 'ec2:{region}:{account}:vpc/{id}',
}
# The argument that names an object. A new name means a new object, except for the types in FORMS that have `renames`.
NAMES = ('bucket', 'function_name', 'identifier', 'cluster_identifier', 'alarm_name', 'repository_name', 'name', 'url', 'domain_name', 'user_name')


# ---- protobuf: fields of a message by number ---------------------------------------------------------------------

def varint(n):
    out = bytearray()
    while n > 127:
        out.append(n & 127 | 128)
        n >>= 7
    return bytes(out + bytes([n]))

def message(*fields):
    """Fields are pairs (number, value). A list repeats its field; None, False, 0 and '' are left out, as protobuf does."""
    out = b''
    for number, value in fields:
        for v in value if isinstance(value, list) else [value]:
            if isinstance(v, bytes) or isinstance(v, str) and v:
                v = v if isinstance(v, bytes) else v.encode()
                out += varint(number << 3 | 2) + varint(len(v)) + v
            elif v:
                out += varint(number << 3) + varint(int(v))
    return out

def fields(data):
    """The last value of each field."""
    out, i = {}, 0
    def number():
        nonlocal i
        n = shift = 0
        while True:
            b = data[i]; i += 1
            n |= (b & 127) << shift; shift += 7
            if b < 128: return n
    while i < len(data):
        key = number()
        value = number()
        if key & 7 == 2: value, i = data[i:i + value], i + value
        out[key >> 3] = value
    return out

def value_of(dynamic): return msgpack.unpackb(fields(dynamic)[1], raw=False, strict_map_key=False) if dynamic else None
def dynamic(value): return message((1, msgpack.packb(value)))


# ---- schemas -----------------------------------------------------------------------------------------------------

def schema_message(schema):
    version, block = schema
    return message((1, version), (2, block_message(block)))

def block_message(block):
    nesting = {'single': 1, 'list': 2, 'set': 3, 'map': 4, 'group': 5}
    return message(
        (2, [message((1, n), (2, json.dumps(t)), (4, 'r' in f), (5, 'o' in f), (6, 'c' in f), (7, 's' in f)) for n, (t, f) in block.get('a', {}).items()]),
        (3, [message((1, n), (2, block_message(b)), (3, nesting[mode]), (4, least), (5, most)) for n, (mode, least, most, b) in block.get('b', {}).items()]))

def attributes(text):
    """'name:string:r tags:map' -> attributes; types are string (default), number, bool, list, map; flags as in schemas.json.gz (default o)."""
    types = {'': 'string', 'list': ['list', 'string'], 'map': ['map', 'string']}
    out = {}
    for word in text.split():
        name, kind, flags = (word + '::').split(':')[:3]
        out[name] = [types.get(kind, kind), flags or 'o']
    return out

ENDPOINTS = '''accessanalyzer acm apigateway apigatewayv2 appautoscaling appconfig applicationautoscaling athena autoscaling backup batch budgets
cloudformation cloudfront cloudtrail cloudwatch cloudwatchevents cloudwatchlogs codebuild codepipeline cognitoidentity cognitoidp config dms docdb ds
dynamodb ec2 ecr ecs efs eks elasticache elasticbeanstalk elb elbv2 emr es events firehose glacier glue guardduty iam inspector iot kafka kinesis
kinesisanalytics kms lakeformation lambda logs mq neptune opensearch organizations pipes rds redshift resourcegroups resourcegroupstaggingapi route53
route53domains route53resolver s3 s3api s3control sagemaker scheduler secretsmanager serverlessrepo servicecatalog servicediscovery ses sesv2 sfn
shield sns sqs ssm sso ssoadmin stepfunctions sts swf transfer waf wafregional wafv2 xray'''
AWS_PROVIDER = {
    'a': attributes('''access_key secret_key token region profile shared_config_files:list shared_credentials_files:list custom_ca_bundle ec2_metadata_service_endpoint
        sts_region retry_mode http_proxy https_proxy no_proxy max_retries:number s3_use_path_style:bool insecure:bool skip_credentials_validation:bool skip_metadata_api_check
        skip_region_validation:bool skip_requesting_account_id:bool use_dualstack_endpoint:bool use_fips_endpoint:bool s3_us_east_1_regional_endpoint
        allowed_account_ids:list forbidden_account_ids:list'''),
    'b': {
        'default_tags': ['list', 0, 1, {'a': attributes('tags:map')}],
        'ignore_tags': ['list', 0, 1, {'a': attributes('keys:list key_prefixes:list')}],
        'endpoints': ['set', 0, 0, {'a': attributes(' '.join(ENDPOINTS.split()))}],
        'assume_role': ['list', 0, 0, {'a': attributes('role_arn external_id session_name duration policy policy_arns:list source_identity tags:map transitive_tag_keys:list')}],
        'assume_role_with_web_identity': ['list', 0, 1, {'a': attributes('role_arn session_name duration policy policy_arns:list web_identity_token web_identity_token_file')}],
    }}
KEYS = 'keepers:map id::c '
UTILITIES = {  # provider -> (resources, data sources)
    'null': ({'null_resource': 'triggers:map id::c'}, {'null_data_source': 'inputs:map outputs:map:c id::c'}),
    'random': ({
        'random_id': KEYS + 'byte_length:number:r prefix hex::c dec::c b64_std::c b64_url::c',
        'random_integer': KEYS + 'min:number:r max:number:r seed result:number:c',
        'random_password': KEYS + 'length:number:r special:bool upper:bool lower:bool numeric:bool number:bool min_upper:number min_lower:number min_numeric:number min_special:number override_special result::c bcrypt_hash::c',
        'random_pet': KEYS + 'length:number prefix separator',
        'random_shuffle': KEYS + 'input:list:r result_count:number seed result:list:c',
        'random_string': KEYS + 'length:number:r special:bool upper:bool lower:bool numeric:bool number:bool min_upper:number min_lower:number min_numeric:number min_special:number override_special result::c',
        'random_uuid': KEYS + 'result::c'}, {}),
    'tls': ({'tls_private_key': 'algorithm::r rsa_bits:number ecdsa_curve id::c public_key_openssh::c public_key_pem::c private_key_pem::c private_key_openssh::c public_key_fingerprint_md5::c public_key_fingerprint_sha256::c'}, {}),
    'archive': ({}, {'archive_file': 'type::r output_path::r source_dir source_file source_content source_content_filename excludes:list output_file_mode id::c output_md5::c output_sha::c output_sha256::c output_base64sha256::c output_size:number:c'}),
    'local': ({'local_file': 'filename::r content content_base64 source file_permission directory_permission id::c', 'local_sensitive_file': 'filename::r content content_base64 source file_permission directory_permission id::c'},
              {'local_file': 'filename::r content::c content_base64::c id::c', 'local_sensitive_file': 'filename::r content::c content_base64::c id::c'}),
    'http': ({}, {'http': 'url::r method request_headers:map request_body insecure:bool body::c response_body::c status_code:number:c id::c'}),
    'external': ({}, {'external': 'program:list:r query:map working_dir result:map:c id::c'}),
    'time': ({'time_sleep': 'triggers:map create_duration destroy_duration id::c', 'time_static': 'triggers:map rfc3339::oc id::c unix:number:c',
              'time_rotating': 'triggers:map rfc3339::oc rotation_days:number rotation_hours:number rotation_minutes:number rotation_months:number rotation_years:number id::c unix:number:c'}, {}),
}


# ---- the cloud ---------------------------------------------------------------------------------------------------

def is_unknown(v): return isinstance(v, msgpack.ExtType)

class Provider:
    """One provider configuration. Its methods are those of Terraform's plugin protocol 5."""

    def __init__(self, name):
        self.name, self.config = name, {}
        self.account = ACCOUNT
        self.identities = {}
        if name == 'aws':
            known = json.loads(gzip.open(os.path.join(HERE, 'schemas.json.gz')).read())
            wanted = os.environ.get('SIMULATED_AWS_TYPES', '').split()
            self.schema = AWS_PROVIDER
            self.resources, self.data = ({t: s for t, s in known[kind].items() if not wanted or t in wanted} for kind in ('resource', 'data'))
            self.identities = {t: keys for t, keys in known['identity'].items() if t in self.resources}
        else:
            resources, data = UTILITIES[name]
            self.schema = {}
            self.resources, self.data = ({t: [0, {'a': attributes(a)}] for t, a in kinds.items()} for kinds in (resources, data))
            if name == 'archive': self.data['archive_file'][1]['b'] = {'source': ['set', 0, 0, {'a': attributes('content::r filename::r')}]}

    def GetSchema(self, _):
        def table(schemas): return [message((1, t), (2, schema_message(s))) for t, s in schemas.items()]
        return message((1, schema_message([0, self.schema])), (2, table(self.resources)), (3, table(self.data)))

    def GetResourceIdentitySchemas(self, _):
        def kind(type_name, key): return json.dumps(self.resources[type_name][1]['a'].get(key, ['string'])[0])
        def schema(t, keys): return message((2, [message((1, k), (2, kind(t, k)), (4, True)) for k in keys]))
        return message((1, [message((1, t), (2, schema(t, keys))) for t, keys in self.identities.items()]))

    def PrepareProviderConfig(self, request): return message((1, request.get(1, b'')))
    def ValidateResourceTypeConfig(self, _): return b''
    def ValidateDataSourceConfig(self, _): return b''
    def Stop(self, _): return b''

    def Configure(self, request):
        self.config = value_of(request.get(2)) or {}
        role = re.search(r'::(\d{12}):role/', json.dumps(self.config.get('assume_role'), default=str))
        allowed = self.config.get('allowed_account_ids')
        if role: self.account = role[1]
        elif isinstance(allowed, list) and len(allowed) == 1 and isinstance(allowed[0], str): self.account = allowed[0]
        else: self.account = ACCOUNT
        return b''

    def UpgradeResourceState(self, request):
        state = json.loads(fields(request[3])[1])
        return message((1, dynamic(complete(state, self.resources[request[1].decode()][1]))))

    def UpgradeResourceIdentity(self, request):
        return message((1, message((1, dynamic(json.loads(fields(request[3])[1]))))))

    def ReadResource(self, request):
        state, private = value_of(request[2]), request.get(3, b'')
        if state and 'tags_all' in state: private = self.read_tags(state, {**hidden_tags(private), **(state['tags_all'] or {})}, state.get('tags'))
        return message((1, dynamic(state)), (3, private), (5, self.identity(request[1].decode(), state)))

    def PlanResourceChange(self, request):
        type_name, prior, planned = request[1].decode(), value_of(request.get(2)), value_of(request.get(3))
        if planned is None: return message((1, request[3]), (5, True))
        block = self.resources[type_name][1]
        form = FORMS.get(type_name, {})
        defaults = {n: default for n, default in PLACEHOLDER.findall(form['arn'])} if form else dict.fromkeys(NAMES)
        replaced = prior and next((n for n, default in defaults.items() if (new := planned.get(n) or default) and new != (prior.get(n) or default)), None)
        if replaced and form.get('renames'): planned['arn'], replaced = UNKNOWN, None
        if prior is None: mark_unknown(planned, block)
        if isinstance(planned.get('tags'), dict):            # one unknown value makes the whole map unknown
            planned['tags'] = UNKNOWN if any(map(is_unknown, planned['tags'].values())) else {k: v for k, v in planned['tags'].items() if v is not None} or None
        if 'tags_all' in block.get('a', {}): planned['tags_all'] = self.planned_tags_all(prior or {}, planned.get('tags'))
        if type_name == 'aws_acm_certificate' and prior is None: planned['domain_validation_options'] = validations(planned)
        path = [message((1, message((1, replaced))))] if replaced else []
        return message((1, dynamic(planned)), (2, path), (3, request.get(5, b'')), (5, True))

    def ApplyResourceChange(self, request):
        type_name, planned = request[1].decode(), value_of(request.get(3))
        if planned is None: return message((1, request[3]), (4, True))
        prior, config, tags, private = value_of(request.get(2)), value_of(request.get(4)) or {}, planned.get('tags_all'), request.get(5, b'')
        state = self.fill(type_name, planned, self.resources[type_name][1], uuid.uuid4().hex[:17])
        if 'tags_all' in state:
            if prior is None: tags = self.merged(state.get('tags'))
            elif is_unknown(tags): tags = self.merged(config.get('tags'))        # `ignore_changes` has no effect here
            private = self.read_tags(state, {**(hidden_tags(private) if prior else {}), **(tags or {})}, config.get('tags'))
        return message((1, dynamic(state)), (2, private), (4, True), (5, self.identity(type_name, state)))

    def ImportResourceState(self, request):
        type_name, given = request[1].decode(), request.get(2, b'').decode()
        if not given and 4 in request:                       # `identity` instead of `id`
            names = value_of(fields(request[4]).get(1)) or {}
            given = names.get('arn') or next((v for k, v in names.items() if v and k not in ('account_id', 'region')), '')
        block = self.resources[type_name][1]
        state = complete({'id': given} if 'id' in block['a'] else {}, block)
        naming = next((n for n in NAMES if n in block['a']), None)
        if naming: state[naming] = re.split('[:/]', given)[-1] if given.startswith(('arn:', 'https:')) else given
        if given.startswith('arn:') and 'arn' in block['a']: state['arn'] = given
        if 'tags_all' in block['a']: state['tags_all'] = {}
        mark_unknown(state, block, only_computed=True)
        state = self.fill(type_name, state, block, given)
        return message((1, [message((1, type_name), (2, dynamic(state)), (4, self.identity(type_name, state)))]))

    def ReadDataSource(self, request):
        type_name, asked = request[1].decode(), value_of(request[2])
        block = self.data[type_name][1]
        mark_unknown(asked, block)
        seed = hashlib.sha256(json.dumps([type_name, asked], sort_keys=True, default=str).encode()).hexdigest()[:17]
        return message((1, dynamic(self.fill(type_name, asked, block, seed, data=True))))

    # -- answers

    def region(self, state): return state.get('region') if isinstance(state.get('region'), str) else self.config.get('region') or 'us-east-1'

    def planned_tags_all(self, prior, tags):
        """Empty values make changed tags unknown. A new object without any tags has unknown ones too."""
        if is_unknown(tags): return UNKNOWN
        tags_all, recorded, tags = {k: v for k, v in self.merged(tags).items() if not self.ignores(k)}, prior.get('tags_all') or {}, tags or {}
        if not prior and not tags_all: return UNKNOWN
        if tags != (prior.get('tags') or {}): return UNKNOWN if '' in tags.values() else {k: v or recorded.get(k, v) for k, v in tags_all.items()}
        if tags_all and '' not in tags_all.values(): return tags_all
        return recorded if tags_all in ({}, recorded) else UNKNOWN

    def read_tags(self, state, tags, own):
        """Sets the attributes for the tags that an object has in AWS. A tag that equals a default tag belongs to `tags` only if `own` has it too.
        The result is the private data of the object: the tags of `ignore_tags`, which it keeps in AWS."""
        defaults = self.default_tags().items()
        state['tags_all'] = {k: v for k, v in tags.items() if not self.ignores(k)}
        state['tags'] = {k: v for k, v in [*((own or {}).items() & defaults), *(tags.items() - defaults)] if not self.ignores(k)} or None
        hidden = {k: v for k, v in tags.items() if self.ignores(k)}
        return json.dumps(hidden).encode() if hidden else b''

    def merged(self, tags): return {**self.default_tags(), **{k: v for k, v in (tags or {}).items() if v is not None}}

    def default_tags(self):
        """The provider plans without default tags as long as one of them is unknown."""
        tags = (next(iter(self.config.get('default_tags') or []), None) or {}).get('tags') or {}
        return {} if is_unknown(tags) or any(map(is_unknown, tags.values())) else {k: v for k, v in tags.items() if v is not None}

    def ignores(self, key):
        ignored = next(iter(self.config.get('ignore_tags') or []), None) or {}
        return key in (ignored.get('keys') or []) or key.startswith(tuple(ignored.get('key_prefixes') or ['\0']))

    def fill(self, type_name, state, block, seed, data=False):
        """Replaces each unknown value by one that AWS could return. `id` and `arn` come last, because they depend on the others."""
        kinds = block.get('a', {})
        for n in sorted(kinds, key=('id', 'arn').__contains__):
            state[n] = self.known(type_name, n, kinds[n][0], state.get(n), state, seed, data)
        for n, (mode, _, _, inner) in block.get('b', {}).items():
            for i, item in enumerate(state.get(n) or [] if mode in ('list', 'set') else [state[n]] if state.get(n) else []):
                if not is_unknown(item): self.fill(f'{type_name}.{n}', item, inner, f'{seed}{i}', data)
        return state

    def known(self, type_name, name, kind, value, state, seed, data):
        if is_unknown(value): return self.answer(type_name, name, kind, state, seed, data)
        if isinstance(value, list): return [self.known(type_name, name, kind[1], v, {}, f'{seed}{i}', data) for i, v in enumerate(value)]
        if isinstance(value, dict): return {k: self.known(type_name, k, kind[1][k] if kind[0] == 'object' else kind[1], v, {}, seed, data) for k, v in value.items()}
        return value

    def answer(self, type_name, name, kind, state, seed, data):
        if isinstance(kind, list):
            if kind[0] == 'map': return {k: f'{k}-{seed}' for k in os.environ.get('SIMULATED_AWS_KEYS', '').split()} if data and kind[1] == 'string' else {}
            if kind[0] == 'object': return {n: self.answer(type_name, n, t, {}, seed, data) for n, t in kind[1].items()}
            if name in ('names', 'zone_ids') and type_name == 'aws_availability_zones': return [self.region(state) + z for z in ZONES]
            count = 4 if name == 'name_servers' else 3 if name == 'ids' else 1 if data or isinstance(kind[1], list) else 0
            return [self.answer(type_name, name, kind[1], {}, f'{seed}{i}', data) for i in range(count)]
        if kind == 'number': return 1
        if kind == 'bool': return False
        short = type_name.removeprefix('aws_')
        known = {
            'account_id': self.account, 'owner_id': self.account, 'registry_id': self.account, 'catalog_id': self.account, 'region': self.region(state), 'partition': 'aws',
            'dns_suffix': 'amazonaws.com', 'json': '{"Version":"2012-10-17","Statement":[]}', 'minified_json': '{}', 'path': '/', 'secret_string': '{}',
            'data': 'c2ltdWxhdGVk', 'cidr_block': '10.0.0.0/16', 'ipv6_cidr_block': '2001:db8::/56', 'availability_zone': self.region(state) + 'a', 'rfc3339': '2026-01-01T00:00:00Z',
        }
        known.update((n, default) for n, default in PLACEHOLDER.findall(FORMS.get(type_name, {}).get('arn', '')) if default)
        if name in known: return known[name]
        if type_name == 'aws_region' and name in ('name', 'id'): return self.region(state)
        if type_name == 'aws_caller_identity' and name == 'id': return self.account
        if name == 'arn': return self.arn(type_name, state, seed)
        if name == 'id':
            naming = next((state[n] for n in NAMES if isinstance(state.get(n), str)), None)
            prefix = {'aws_vpc': 'vpc-', 'aws_subnet': 'subnet-', 'aws_security_group': 'sg-', 'aws_instance': 'i-'}.get(type_name)
            return prefix + seed if prefix else naming or f'{short}-{seed}'
        if name in NAMES: return f'{short}-{seed}'.replace('_', '-').replace('.', '-')
        return f'{short}.{name}-{seed}'

    def arn(self, type_name, state, seed):
        values = {'region': self.region(state), 'account': self.account, 'partition': 'aws', 'id': seed}
        values.update((k, v) for k, v in state.items() if isinstance(v, str) and k != 'arn')
        if type_name in FORMS:
            return PLACEHOLDER.sub(lambda it: values.get(it[1]) or it[2] or seed, FORMS[type_name]['arn'])
        _, service, *kind = type_name.split('.')[0].split('_')
        try: return 'arn:aws:' + ARNS[type_name].format(**values)
        except KeyError: return f'arn:aws:{service}:{values["region"]}:{self.account}:{"-".join(kind) or service}/{next((state[n] for n in NAMES if isinstance(state.get(n), str)), seed)}'

    def identity(self, type_name, state):
        if type_name not in self.identities or state is None: return b''
        values = {'account_id': self.account, 'region': self.region(state)}
        return message((1, dynamic({k: values.get(k) or state.get(k) if not is_unknown(state.get(k)) else None for k in self.identities[type_name]})))

def hidden_tags(private): return json.loads(private) if private[:1] == b'{' else {}

def mark_unknown(state, block, only_computed=False):
    """AWS decides values that are computed and not set."""
    for n, (_, flags) in block.get('a', {}).items():
        if 'c' in flags and state.get(n) is None and not (only_computed and 'o' in flags): state[n] = UNKNOWN
    for n, (mode, _, _, inner) in block.get('b', {}).items():
        for item in state.get(n) or [] if mode in ('list', 'set') and not is_unknown(state.get(n)) else []:
            if not is_unknown(item): mark_unknown(item, inner)

def complete(state, block):
    """A state may lack attributes that the schema has."""
    out = {n: state.get(n) for n in block.get('a', {})}
    for n, (mode, _, _, inner) in block.get('b', {}).items():
        v = state.get(n)
        out[n] = [complete(i, inner) for i in v or []] if mode in ('list', 'set') else v and complete(v, inner)
    return out

def validations(certificate):
    names = [certificate.get('domain_name'), *([] if is_unknown(certificate.get('subject_alternative_names')) else certificate.get('subject_alternative_names') or [])]
    return [{'domain_name': n, 'resource_record_name': UNKNOWN, 'resource_record_type': UNKNOWN, 'resource_record_value': UNKNOWN} for n in dict.fromkeys(names) if isinstance(n, str)]


# ---- server and command ------------------------------------------------------------------------------------------

class Handler(grpc.GenericRpcHandler):
    def __init__(self, provider): self.provider, self.configured = provider, {}
    def service(self, call):
        name = call.method.rpartition('/')[2]
        if '.Provider/' not in call.method or not hasattr(Provider, name): return None
        return grpc.unary_unary_rpc_method_handler(lambda request, context: getattr(self.of(context.peer()), name)(fields(request)))
    def of(self, peer):
        """Terraform opens one connection for each provider configuration."""
        return self.configured.setdefault(peer, copy.copy(self.provider))

@contextlib.contextmanager
def serve():
    """Starts the providers. The result is the environment in which `terraform` and `tofu` use them."""
    attached, servers = {}, []
    for name in ('aws', *UTILITIES):
        server = grpc.server(concurrent.futures.ThreadPoolExecutor(8), options=[('grpc.max_send_message_length', -1), ('grpc.max_receive_message_length', -1)])
        server.add_generic_rpc_handlers([Handler(Provider(name))])
        address = f'127.0.0.1:{server.add_insecure_port("127.0.0.1:0")}'
        server.start()
        servers.append(server)
        for registry in ('registry.terraform.io', 'registry.opentofu.org'):
            attached[f'{registry}/hashicorp/{name}'] = {'Protocol': 'grpc', 'ProtocolVersion': 5, 'Pid': os.getpid(), 'Test': True, 'Addr': {'Network': 'tcp', 'String': address}}
    try: yield {**os.environ, 'TF_REATTACH_PROVIDERS': json.dumps(attached)}
    finally:
        for server in servers: server.stop(0)

def main(command):
    if not command or command[0] in ('-h', '--help'): raise SystemExit(__doc__)
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the command decides
    with serve() as environment:
        if command != ['--serve']: return subprocess.run(command, env=environment).returncode
        print(environment['TF_REATTACH_PROVIDERS'], flush=True)
        sys.stdin.read()

if __name__ == '__main__':
    sys.exit(main(sys.argv[1:]))
