"""Starts moto, an AWS emulator, with patches that some common arguments need.

Each patch follows the AWS API reference. Takes the same options as `moto_server`.
"""

import hashlib
from collections.abc import Callable

from moto.core.responses import ActionResult, BaseResponse
from moto.ec2.responses.subnets import Subnets
from moto.ec2.responses.vpcs import VPCs
from moto.eks.responses import EKSResponse
from moto.rds.models import DBInstance
from moto.rds.responses import RDSResponse
from moto.server import main

Action = Callable[[BaseResponse], ActionResult]

create_cluster = EKSResponse.create_cluster


def get_instance_id(instance: DBInstance) -> str:
    """Derives a unique ID, because moto's shared one breaks the provider's lookup."""
    digest = hashlib.sha256(instance.db_instance_identifier.encode()).hexdigest()
    return f"db-{digest[:26].upper()}"


def describe_named_global_clusters(self: RDSResponse) -> ActionResult:
    """Filters the clusters by the name in the request, which moto ignores."""
    name = self.params.get("GlobalClusterIdentifier")
    clusters = self.global_backend.describe_global_clusters()
    named = [it for it in clusters if name in (None, it.global_cluster_identifier)]
    return ActionResult({"GlobalClusters": named})


def create_cluster_with_access(self: EKSResponse) -> ActionResult:
    """Makes a cluster report its authentication mode.

    Like AWS, it doesn't report whether its creator was granted admin permissions.
    """
    result = create_cluster(self)
    access = self._get_param("accessConfig") or {}
    mode = access.get("authenticationMode", "CONFIG_MAP")
    cluster = self.eks_backend.describe_cluster(name=self._get_param("name"))
    cluster.access_config = {"authenticationMode": mode}
    return result


def with_address_pool(action: Action) -> Action:
    """Supplies an action's CIDR block, since moto can't allocate one from IPAM."""

    def run_with_range(self: BaseResponse) -> ActionResult:
        if length := self._get_param("Ipv4NetmaskLength"):
            self.params["CidrBlock"] = f"10.0.128.0/{length}"
        return action(self)

    return run_with_range


if __name__ == "__main__":
    DBInstance.dbi_resource_id = property(get_instance_id, lambda _instance, _id: None)
    RDSResponse.describe_global_clusters = describe_named_global_clusters
    EKSResponse.create_cluster = create_cluster_with_access
    VPCs.create_vpc = with_address_pool(VPCs.create_vpc)
    VPCs.associate_vpc_cidr_block = with_address_pool(VPCs.associate_vpc_cidr_block)
    Subnets.create_subnet = with_address_pool(Subnets.create_subnet)
    main()
