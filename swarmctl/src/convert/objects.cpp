// Networks, volumes, secrets and configs.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "convert/conversion.h"
#include "model/stack.h"

namespace swarm::ctl::convert {
namespace {

// Prefixes the key with the stack's name, unless the object has its own `name` or is external.
std::string ObjectName(const std::string& stack, const std::string& key, const Fields& definition) {
  if (!definition["name"].text().empty()) return definition["name"].text();
  return definition["external"].flag() ? key : stack + "_" + key;
}

StackVolume ToVolume(const std::string& stack, const config::Entry& entry) {
  const Fields definition(entry.value);
  StackVolume out;
  out.place = entry.place.ToString();
  out.external = definition["external"].flag();
  out.name = ObjectName(stack, entry.key, definition);
  if (out.external) return out;
  definition["labels"].InsertInto(out.options.mutable_labels());
  model::SetStack(stack, out.options.mutable_labels());
  if (!definition["driver"].text().empty() || definition["driver_opts"]) {
    out.options.mutable_driver_config()->set_name(definition["driver"].text());
    definition["driver_opts"].InsertInto(out.options.mutable_driver_config()->mutable_options());
  }
  return out;
}

StackFile ToFile(const std::string& stack, const config::Entry& entry) {
  const Fields definition(entry.value);
  StackFile out;
  out.place = entry.place.ToString();
  out.external = definition["external"].flag();
  out.skipped = true;
  out.name = ObjectName(stack, entry.key, definition);
  out.driver = definition["driver"].text();
  definition["driver_opts"].InsertInto(&out.driver_options);
  out.templating = definition["template_driver"].text();
  definition["labels"].InsertInto(&out.labels);
  model::SetStack(stack, &out.labels);
  return out;
}

Result<std::string> ContentOf(const Conversion& all, const std::string& path,
                              const Fields& definition) {
  std::string out = definition["content"].text();
  if (const Fields file = definition["file"]; !file.text().empty()) {
    auto data = all.sources.read(file.text());
    if (!data.ok()) return file.Error(data.status().message());
    out = *std::move(data);
  } else if (!definition["environment"].text().empty()) {
    SWARM_ASSIGN_OR_RETURN(out, VariableOf(all, definition));
    if (out.empty() && definition["driver"].text().empty()) {
      return definition.Error(path + " has no content, because the variable " +
                              definition["environment"].text() + " is empty");
    }
  }
  if (out.empty() && definition["driver"].text().empty() && definition["file"].text().empty() &&
      !definition["content"]) {
    return definition.Error(path + " has no content: add file, environment or content");
  }
  return out;
}

// Reads the contents of the secrets or of the configs, as `kind` says. `for_builds` has the keys of
// the build secrets, which stay on this machine unless a service uses them too.
Status ReadContentsOf(Conversion& all, const std::string& kind,
                      const std::set<std::string>& for_builds,
                      std::map<std::string, StackFile>* files) {
  for (const config::Entry& entry : Fields(all.project.root)[kind].entries()) {
    StackFile& file = files->at(entry.key);
    const bool used = !file.skipped;
    if (file.external || (!used && for_builds.contains(entry.key))) continue;
    auto content = ContentOf(all, kind + "." + entry.key, Fields(entry.value));
    if (content.ok()) {
      file.data = *std::move(content);
      file.skipped = false;
      if (file.data.empty() && file.driver.empty()) {
        file.data = kEmptyTemplate;
        file.templating = "golang";
      }
    } else if (used) {
      return content.status();
    } else {
      all.stack.warnings.push_back(content.status().message() + "; no service uses " + entry.key +
                                   ", so it is not created");
    }
  }
  return Status::Ok();
}

}  // namespace

void DeclareObjects(Conversion& all) {
  const Fields root(all.project.root);
  Stack& stack = all.stack;
  for (const config::Entry& entry : root["networks"].entries()) {
    all.networks.emplace(entry.key, entry.value);
  }
  for (const config::Entry& entry : root["volumes"].entries()) {
    stack.volumes[entry.key] = ToVolume(stack.name, entry);
  }
  for (const config::Entry& entry : root["secrets"].entries()) {
    all.secrets.emplace(entry.key, entry.value);
    stack.secrets[entry.key] = ToFile(stack.name, entry);
  }
  for (const config::Entry& entry : root["configs"].entries()) {
    stack.configs[entry.key] = ToFile(stack.name, entry);
  }
}

Status ReadContents(Conversion& all) {
  std::set<std::string> for_builds;
  for (const config::Entry& service : Fields(all.project.root)["services"].entries()) {
    for (const config::Node& use : Fields(service.value)["build"]["secrets"].items()) {
      for_builds.insert(Fields(use)["source"].text());
    }
  }
  SWARM_RETURN_IF_ERROR(ReadContentsOf(all, "secrets", for_builds, &all.stack.secrets));
  return ReadContentsOf(all, "configs", {}, &all.stack.configs);
}

Result<std::string> VariableOf(const Conversion& all, const Fields& definition) {
  const Fields variable = definition["environment"];
  auto value = all.project.lookup(variable.text());
  if (!value) return variable.Error("variable " + variable.text() + " is not set");
  return *std::move(value);
}

Status CheckNetworkNames(Conversion& all) {
  std::map<std::string, std::string> written_as;
  for (const auto& [key, definition] : all.networks) {
    const auto network = all.stack.networks.find(key);
    if (network == all.stack.networks.end()) continue;
    const std::string& name = network->second.spec.annotations().name();
    const std::string written = ObjectName(all.stack.name, key, definition);
    const std::string& first = written_as.try_emplace(name, written).first->second;
    const std::string text = absl::StrCat(" named ", name, ", because a swarm allows no dot there");
    if (first != written) {
      return definition.Error(absl::StrCat("the networks ", first, " and ", written,
                                           " would both be", text, "; rename one"));
    }
    if (written != name) all.Warn(definition, absl::StrCat("network ", written, " is", text));
  }
  return Status::Ok();
}

std::string VolumeName(const compose::Project& project, const std::string& key) {
  for (const config::Entry& entry : Fields(project.root)["volumes"].entries()) {
    if (entry.key == key) return ToVolume(project.name, entry).name;
  }
  return "";
}

std::string PayloadName(const compose::Project& project, const std::string& section,
                        const std::string& key) {
  for (const config::Entry& entry : Fields(project.root)[section].entries()) {
    if (entry.key == key) return ToFile(project.name, entry).name;
  }
  return "";
}

std::set<std::string> ExternalVolumeNames(const compose::Project& project) {
  std::set<std::string> out;
  for (const config::Entry& entry : Fields(project.root)["volumes"].entries()) {
    if (const StackVolume volume = ToVolume(project.name, entry); volume.external)
      out.insert(volume.name);
  }
  return out;
}

std::set<std::string> UsedVolumeNames(const compose::Project& project) {
  std::set<std::string> mounted;
  for (const config::Entry& service : Fields(project.root)["services"].entries()) {
    for (const config::Node& mount : Fields(service.value)["volumes"].items())
      mounted.insert(Fields(mount)["source"].text());
  }
  std::set<std::string> out;
  for (const config::Entry& entry : Fields(project.root)["volumes"].entries()) {
    if (const StackVolume volume = ToVolume(project.name, entry);
        !volume.external && mounted.contains(entry.key))
      out.insert(volume.name);
  }
  return out;
}

std::set<std::string> OwnPayloadNames(const compose::Project& project) {
  std::set<std::string> out;
  for (const auto& [key, kind] :
       {std::pair("secrets", "secret "), std::pair("configs", "config ")}) {
    for (const config::Entry& entry : Fields(project.root)[key].entries()) {
      if (const StackFile file = ToFile(project.name, entry); !file.external)
        out.insert(kind + file.name);
    }
  }
  return out;
}

std::map<std::string, std::string> PayloadFiles(const compose::Project& project,
                                                const std::string& section) {
  std::map<std::string, std::string> out;
  for (const config::Entry& entry : Fields(project.root)[section].entries()) {
    const StackFile file = ToFile(project.name, entry);
    const std::string path = Fields(entry.value)["file"].text();
    if (!file.external && file.driver.empty() && !path.empty()) out[file.name] = path;
  }
  return out;
}

StackNetwork ToNetwork(const std::string& stack, const std::string& key, const Fields& definition) {
  StackNetwork out;
  out.place = definition.place();
  out.external = definition["external"].flag();
  pb::NetworkSpec& spec = out.spec;
  std::string name = ObjectName(stack, key, definition);
  std::ranges::replace(name, '.', '-');
  spec.mutable_annotations()->set_name(name);
  definition["labels"].InsertInto(spec.mutable_annotations()->mutable_labels());
  model::SetStack(stack, spec.mutable_annotations()->mutable_labels());
  const std::string& driver = definition["driver"].text();
  spec.mutable_driver_config()->set_name(driver.empty() ? "overlay" : driver);
  definition["driver_opts"].InsertInto(spec.mutable_driver_config()->mutable_options());
  spec.set_attachable(definition["attachable"].flag());
  spec.set_internal(definition["internal"].flag());
  spec.set_ipv6_enabled(definition["enable_ipv6"].flag());
  const Fields ipam = definition["ipam"];
  if (ipam["driver"] || ipam["options"]) {
    pb::Driver* allocator = spec.mutable_ipam()->mutable_driver();
    allocator->set_name(ipam["driver"] ? ipam["driver"].text() : "default");
    ipam["options"].InsertInto(allocator->mutable_options());
  }
  for (const config::Node& item : ipam["config"].items()) {
    const Fields pool(item);
    pb::IPAMConfig* subnet = spec.mutable_ipam()->add_configs();
    subnet->set_subnet(pool["subnet"].text());
    subnet->set_range(pool["ip_range"].text());
    subnet->set_gateway(pool["gateway"].text());
    pool["aux_addresses"].InsertInto(subnet->mutable_reserved());
  }
  return out;
}

}  // namespace swarm::ctl::convert
