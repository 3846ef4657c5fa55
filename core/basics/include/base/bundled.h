// Finds the system programs and files that a node needs. The release archive includes copies of
// them, at the same paths below its folder `bundled`.
#pragma once

#include <unistd.h>

#include <climits>
#include <string>

namespace swarm::base {

// The CA certificates that Debian's libcurl and OpenSSL use by default.
inline constexpr const char* kDefaultAuthorities = "/etc/ssl/certs/ca-certificates.crt";

// Returns the archive's copy of the file at an absolute path, or `path` if there is no copy.
inline std::string Bundled(const std::string& path) {
  char own[PATH_MAX] = {};
  if (!path.starts_with('/') || readlink("/proc/self/exe", own, sizeof own - 1) < 0) return path;
  std::string copy = own;
  const std::size_t programs = copy.rfind("/bin/");
  if (programs == std::string::npos) return path;
  copy.replace(programs, std::string::npos, "/bundled" + path);
  return ::access(copy.c_str(), F_OK) == 0 ? copy : path;
}

// Returns the archive's copy of a program. If there is none, returns `name`, for a search in PATH.
inline std::string BundledProgram(const std::string& name) {
  const std::string path = "/usr/bin/" + name;
  const std::string copy = Bundled(path);
  return copy == path ? name : copy;
}

// Returns the path of a program, or "" if it is not installed. A program that the operator has put
// into /usr/local is preferred.
inline std::string FindInstalled(const std::string& name) {
  if (name.contains('/'))
    return name.starts_with('/') && ::access(name.c_str(), X_OK) == 0 ? name : "";
  for (const char* folder :
       {"/usr/local/sbin/", "/usr/local/bin/", "/usr/bin/", "/usr/sbin/", "/sbin/", "/bin/"}) {
    std::string path = Bundled(folder + name);
    if (::access(path.c_str(), X_OK) == 0) return path;
  }
  return "";
}

// Returns the file with the CA certificates that this machine trusts. The archive's copy is the
// last resort, because the operator may have added or removed CAs on the machine.
inline std::string CaBundleFile() {
  for (const char* path : {kDefaultAuthorities, "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                           "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    if (::access(path, R_OK) == 0) return path;
  }
  return Bundled(kDefaultAuthorities);
}

}  // namespace swarm::base
