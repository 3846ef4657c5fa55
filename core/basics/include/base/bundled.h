// Finds the programs and files that a node takes from its system. The release archive brings copies
// of them, at the same paths below its folder `bundled`.
#pragma once

#include <unistd.h>

#include <climits>
#include <string>

namespace swarm::base {

// Debian's libcurl and OpenSSL find these certificates by themselves.
inline constexpr const char* kDefaultAuthorities = "/etc/ssl/certs/ca-certificates.crt";

// The archive's copy of an absolute path, or else that path.
inline std::string Bundled(const std::string& path) {
  char own[PATH_MAX] = {};
  if (!path.starts_with('/') || readlink("/proc/self/exe", own, sizeof own - 1) < 0) return path;
  std::string copy = own;
  const std::size_t programs = copy.rfind("/bin/");
  if (programs == std::string::npos) return path;
  copy.replace(programs, std::string::npos, "/bundled" + path);
  return ::access(copy.c_str(), F_OK) == 0 ? copy : path;
}

// The archive's copy of a program, or else its name, for a search in PATH.
inline std::string BundledProgram(const std::string& name) {
  const std::string path = "/usr/bin/" + name;
  const std::string copy = Bundled(path);
  return copy == path ? name : copy;
}

// The path of a program, or an empty text. What the operator has put into /usr/local comes first.
inline std::string FindInstalled(const std::string& name) {
  if (name.find('/') != std::string::npos)
    return name.starts_with('/') && ::access(name.c_str(), X_OK) == 0 ? name : "";
  for (const char* folder :
       {"/usr/local/sbin/", "/usr/local/bin/", "/usr/bin/", "/usr/sbin/", "/sbin/", "/bin/"}) {
    std::string path = Bundled(folder + name);
    if (::access(path.c_str(), X_OK) == 0) return path;
  }
  return "";
}

// The file of the certificate authorities that this machine trusts. The archive's copy comes last,
// because the operator may have added or removed some.
inline std::string AuthoritiesFile() {
  for (const char* path : {kDefaultAuthorities, "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                           "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    if (::access(path, R_OK) == 0) return path;
  }
  return Bundled(kDefaultAuthorities);
}

}  // namespace swarm::base
