// The keys that travel as members of option::kContainerKey.
#include "convert_test.h"
#include "model/service.h"

namespace swarm::ctl::convert {
namespace {

TEST_F(ConvertTest, KeysWithoutAFieldBecomeLabels) {
  for (const auto& [keys, wanted] : {
           std::pair("pid: host, ipc: none, uts: host, cgroup: private, userns_mode: host",
                     "cgroup=private ipc=none pid=host userns_mode=host uts=host "),
           {"ipc: private, pid: '', cpu_shares: 0, cpu_quota: -1, cpu_count: 2, umask: null", ""},
           {"cpu_shares: 1, cpu_quota: 5000, cpuset: '0', cpu_rt_runtime: 4ms, cpu_rt_period: 9000",
            "cpu_quota=5000 cpu_rt_period=9000 cpu_rt_runtime=4000 cpu_shares=2 cpuset=0 "},
           {"blkio_config: {weight: 300, device_read_bps: [{path: /dev/a, rate: 1k}]}",
            "blkio_config.device_read_bps./dev/a=1024 blkio_config.weight=300 "},
           {"umask: 027", "umask=0027 "},
           {"umask: '63'", "umask=0077 "},
           {"umask: 0", "umask=0000 "},
           {"domainname: a.test, runtime: runsc, annotations: [a.b=c]",
            "annotations.a.b=c domainname=a.test runtime=runsc "},
           {"devices: [/dev/fuse, 'nvidia.com/gpu=0:1'], deploy: {resources: {reservations: "
            "{devices: [{driver: cdi, device_ids: [a.com/b=c], capabilities: [gpu]}]}}}",
            "cdi_devices=nvidia.com/gpu=0:1,a.com/b=c "},
           {"deploy: {resources: {reservations: {devices: [{driver: nvidia, capabilities: "
            "[utility, compute]}]}}}",
            "gpu_capabilities=compute,utility "},
           {"device_cgroup_rules: ['c 1:3 mr', 'b 7:* r']",
            "device_cgroup_rules=c 1:3 mr,b 7:* r "},
           {"security_opt: ['apparmor:mine', systempaths=unconfined]",
            "apparmor=mine systempaths=unconfined "},
           {"volumes: ['/a:/b/:ro,Z']", "selinux./b=Z "},
       }) {
    const pb::ServiceSpec spec = Spec(keys);
    std::string members;
    for (const auto& [member, value] : model::Of(spec).MembersOf(option::kContainerKey))
      members.append(member).append("=").append(value).append(" ");
    EXPECT_EQ(members, wanted);
    EXPECT_THAT(warnings_, testing::IsEmpty()) << keys;
  }
  EXPECT_THAT(Container("ipc: host, shm_size: 1g").mounts(), testing::IsEmpty());
}

TEST_F(ConvertTest, AWrongValueOfSuchAKeyIsRefusedAtItsPlace) {
  for (const auto& [keys, wanted] : {
           std::pair("pid: none", "2:24: services.web.pid cannot be \"none\"; use host"),
           {"uts: 'service:db'", "services.web.uts cannot be"},
           {"userns_mode: keep-id", "use host"},
           {"umask: rwx", "use an octal number"},
           {"cpu_rt_period: soon", "use a whole number"},
           {"cpus: 1, cpu_quota: 5000", "excludes cpu_period and cpu_quota"},
           {"uts: host, hostname: a", "excludes hostname"},
           {"gpus: [{driver: other}]", "must be nvidia or cdi"},
           {"gpus: [{driver: cdi}]", "needs the names"},
           {"gpus: [{capabilities: [tpu]}]", "only devices with the capability gpu"},
       }) {
    EXPECT_THAT(ErrorOf(Web(keys)), testing::HasSubstr(wanted));
  }
}

}  // namespace
}  // namespace swarm::ctl::convert
