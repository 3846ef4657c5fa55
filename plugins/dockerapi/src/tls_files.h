// What a server shows its clients, and what it asks of them.
#pragma once

#include <string>

namespace swarm::dockerapi {

struct TlsFiles {
  std::string certificate;  // PEM files
  std::string key;
  std::string authority;  // that signs clients' certificates
};

}  // namespace swarm::dockerapi
