// An OCI runtime spends half of a container's start on compiling the seccomp filter. So the
// executor compiles the default filter once, and passes the BPF program to crun.
#pragma once

#include <string>

namespace swarm::executor_oci {

// Compiles `filter`, the JSON object `linux.seccomp`. Returns the BPF program in base64, for crun's
// annotation run.oci.seccomp_bpf_data. Returns "" if the filter has anything unusual; the runtime
// then compiles it.
std::string CompileSeccomp(const std::string& filter);

}  // namespace swarm::executor_oci
