#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "cdi.h"
#include "clients.h"
#include "swarm/check.h"

namespace swarm::fuzz {

void CdiFile(std::string_view input) {
  std::string folder = (std::filesystem::temp_directory_path() / "swarm-cdi-XXXXXX").string();
  SWARM_CHECK(mkdtemp(folder.data()) != nullptr, "there is a temporary folder");
  std::ofstream(folder + "/vendor.yaml") << input;
  privileges::Labelled labelled;
  labelled.keys.cdi_devices = {"nvidia.com/gpu=0"};
  (void)executor_oci::FindCdiEdits(labelled, {folder});
  labelled.gpus = privileges::Gpus{1, {}};
  (void)executor_oci::FindCdiEdits(labelled, {folder});
  std::filesystem::remove_all(folder);
}

std::vector<std::string> CdiFileSeeds() {
  return {R"({"kind":"nvidia.com/gpu","devices":[{"name":"0","containerEdits":{"deviceNodes":)"
          R"([{"path":"/dev/a","type":"c","major":195,"minor":0,"fileMode":438}],"hooks":)"
          R"([{"hookName":"createContainer","path":"/a","args":["a"],"timeout":5}],"mounts":)"
          R"([{"hostPath":"/a","containerPath":"/b","options":["ro"]}],"env":["A=1"]}}]})",
          "kind: nvidia.com/gpu\ncontainerEdits: &all\n  additionalGids: [0, 44]\n"
          "  deviceNodes:\n  - {path: /dev/a, hostPath: /dev/null, permissions: none}\n"
          "devices:\n- name: \"0\"\n  containerEdits: *all\n"};
}

}  // namespace swarm::fuzz
