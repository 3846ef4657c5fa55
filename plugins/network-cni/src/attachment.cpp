#include "attachment.h"

#include <algorithm>
#include <utility>

#include "base/json.h"

namespace swarm::network_cni {
namespace {

// Returns the input of one CNI plugin: its own part of the configuration, plus the settings that
// apply to the whole list of plugins.
Json RequestOf(const Attachment& attachment, std::size_t plugin, const Json& previous) {
  const Configuration& configuration = attachment.configuration;
  Json out = configuration.plugins[plugin];
  out["name"] = configuration.name;
  out["cniVersion"] = configuration.version;
  Json runtime = Json::object();
  const auto capabilities = out.find("capabilities");
  if (capabilities != out.end()) {
    for (const auto& [name, arguments] : attachment.capabilities.items()) {
      const auto wanted = capabilities->find(name);
      if (wanted != capabilities->end() && *wanted == true) runtime[name] = arguments;
    }
    out.erase("capabilities");
  }
  if (!runtime.empty()) out["runtimeConfig"] = std::move(runtime);
  if (!previous.is_null()) out["prevResult"] = previous;
  return out;
}

// Plugins before CNI 0.4.0 do not support CHECK, and expect no "prevResult" with DEL.
bool VersionSupportsCheck(const Configuration& configuration) {
  return !configuration.version.starts_with("0.3.");
}

std::vector<std::string> TextsOf(const Json& object, const char* key) {
  std::vector<std::string> out;
  const auto found = object.find(key);
  if (found == object.end() || !found->is_array()) return out;
  for (const Json& item : *found) {
    if (item.is_string()) out.push_back(item.get<std::string>());
  }
  return out;
}

// Appends the words that `list` does not have yet.
void AppendUnique(const std::vector<std::string>& words, std::vector<std::string>* list) {
  for (const std::string& word : words) {
    if (std::find(list->begin(), list->end(), word) == list->end()) list->push_back(word);
  }
}

std::string LineOf(const std::string& key, const std::vector<std::string>& words) {
  std::string out = words.empty() ? "" : key;
  for (const std::string& word : words) out += " " + word;
  return words.empty() ? out : out + "\n";
}

}  // namespace

Json ToJson(const Attachment& attachment) {
  return {{"interface", attachment.interface},
          {"configuration", ToJson(attachment.configuration)},
          {"capabilities", attachment.capabilities},
          {"result", attachment.result}};
}

Result<Attachment> ReadAttachment(const Json& json) {
  const auto configuration = json.find("configuration");
  const auto capabilities = json.find("capabilities");
  const auto result = json.find("result");
  if (configuration == json.end() || capabilities == json.end() || result == json.end()) {
    return Status(Code::kDataLoss, "it is not the record of a task's network");
  }
  Attachment out;
  out.interface = TextOf(json, "interface");
  SWARM_ASSIGN_OR_RETURN(out.configuration, ParseConfiguration(base::WriteJson(*configuration)));
  out.capabilities = *capabilities;
  out.result = *result;
  return out;
}

bool HasCapability(const Configuration& configuration, const std::string& capability) {
  const auto& plugins = configuration.plugins;
  return std::any_of(plugins.begin(), plugins.end(), [&capability](const Json& plugin) {
    const auto all = plugin.find("capabilities");
    if (all == plugin.end()) return false;
    const auto found = all->find(capability);
    return found != all->end() && *found == true;
  });
}

Status Attacher::Add(Attachment* attachment) const {
  Json previous;
  for (std::size_t i = 0; i < attachment->configuration.plugins.size(); ++i) {
    SWARM_ASSIGN_OR_RETURN(
        previous, programs_.Run(CallOf("ADD", *attachment), RequestOf(*attachment, i, previous)));
  }
  attachment->result = std::move(previous);
  return Status::Ok();
}

Status Attacher::Check(const Attachment& attachment) const {
  if (!attachment.configuration.checks || !VersionSupportsCheck(attachment.configuration))
    return {};
  for (std::size_t i = 0; i < attachment.configuration.plugins.size(); ++i) {
    const auto checked =
        programs_.Run(CallOf("CHECK", attachment), RequestOf(attachment, i, attachment.result));
    if (!checked.ok()) return checked.status();
  }
  return Status::Ok();
}

Status Attacher::Delete(const Attachment& attachment) const {
  Status out;
  const Json none;
  const Json& previous = VersionSupportsCheck(attachment.configuration) ? attachment.result : none;
  for (std::size_t i = attachment.configuration.plugins.size(); i > 0; --i) {
    const auto deleted =
        programs_.Run(CallOf("DEL", attachment), RequestOf(attachment, i - 1, previous));
    if (out.ok()) out = deleted.status();
  }
  return out;
}

std::string AddressOf(const Attachment& attachment) {
  std::string out;
  const auto all = attachment.result.find("ips");
  if (all == attachment.result.end() || !all->is_array()) return out;
  for (const Json& one : *all) {
    const std::string address = TextOf(one, "address");
    if (!address.contains(':')) return address;
    if (out.empty()) out = address;
  }
  return out;
}

std::string ResolvConfOf(const std::vector<Attachment>& attachments) {
  std::vector<std::string> servers;
  std::vector<std::string> search;
  std::vector<std::string> options;
  for (const Attachment& attachment : attachments) {
    const auto dns = attachment.result.find("dns");
    if (dns == attachment.result.end()) continue;
    AppendUnique(TextsOf(*dns, "nameservers"), &servers);
    if (const std::string domain = TextOf(*dns, "domain"); !domain.empty()) {
      AppendUnique({domain}, &search);
    }
    AppendUnique(TextsOf(*dns, "search"), &search);
    AppendUnique(TextsOf(*dns, "options"), &options);
  }
  std::string out;
  for (const std::string& server : servers) out += "nameserver " + server + "\n";
  return out.empty() ? out : out + LineOf("search", search) + LineOf("options", options);
}

}  // namespace swarm::network_cni
