// A plugin's settings: their schema as data, and the checked values.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "swarm/export.h"
#include "swarm/runtime.h"

namespace swarm {

enum class SettingType : std::uint8_t {
  kBool,
  kInteger,   // with bounds
  kDuration,  // "250ms", "5s", "2h"; bounds in nanoseconds
  kBytes,     // "64MiB", "1.5GiB", or a number of bytes; bounds in bytes
  kString,
  kChoice,  // one of `choices`
  kStringList,
  kStringMap,
};

// One key of a plugin's section. The core checks the YAML file with it, and `swarmd config default`
// prints it.
struct SettingDescriptor {
  const char* key;
  SettingType type;
  const char* default_value;  // as written in YAML; null: required
  const char* help;           // full sentences: what it does, and what zero or empty means
  std::int64_t minimum = 0;   // no bounds if both are equal
  std::int64_t maximum = 0;
  const char* choices = "";  // separated by commas
  bool secret = false;       // never shown or logged
  bool live = false;         // may change without a restart
};

// Values by key. Every key that the plugin describes is present. Asking for another key, or with
// the wrong type, is a bug in the plugin and aborts the process.
class SWARM_EXPORT Settings {
 public:
  using Value = std::variant<bool, std::int64_t, Duration, std::string, std::vector<std::string>,
                             std::map<std::string, std::string>>;
  Settings() = default;
  explicit Settings(std::map<std::string, Value, std::less<>> values);

  bool GetBool(std::string_view key) const;
  std::int64_t GetInteger(std::string_view key) const;  // kInteger and kBytes
  Duration GetDuration(std::string_view key) const;
  const std::string& GetString(std::string_view key) const;  // kString and kChoice
  const std::vector<std::string>& GetStringList(std::string_view key) const;
  const std::map<std::string, std::string>& GetStringMap(std::string_view key) const;

 private:
  const Value& Get(std::string_view key) const;
  std::map<std::string, Value, std::less<>> values_;
};

// The node that an instance of scope kManager or kLeader works for.
struct NodeInfo {
  std::string node_id;
  std::string cluster_id;
  std::string hostname;
  std::string state_dir;
  std::string advertise_address;  // "host:port" at which others reach this node; may be unknown
  std::string root_certificate_pem;
  // Set only on the node that has just created the cluster.
  std::string root_key_pem;
  // Encrypts the consensus log; 32 bytes.
  std::string log_key;
  std::string log_key_pending;
  // Settings for creating a cluster, from the command line and the YAML file.
  bool auto_lock = false;
  bool force_new_cluster = false;
  std::vector<std::string> external_cas;  // "protocol=cfssl,url=https://..."
  // "host:port" of a manager through which consensus joins the managers' group. Empty: it continues
  // with its log, or founds a group of its own.
  std::string join_address;
  // Join through that address even if there is a log.
  bool force_join = false;
  // While this manager leads, the leader scope does not start.
  bool safe_mode = false;
};

}  // namespace swarm
