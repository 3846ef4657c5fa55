// swarmctl compose config.
#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "base/fd.h"
#include "base/json.h"
#include "compose/naming.h"
#include "compose/nodes.h"
#include "compose_commands/group.h"
#include "compose_commands/shown_project.h"
#include "convert/fields.h"
#include "output/table.h"
#include "output/words.h"
#include "registry/logins.h"
#include "registry/lookup.h"
#include "registry/reference.h"
#include "stacks/stack_commands.h"
#include "streams/task_call.h"

namespace swarm::ctl {
namespace {

using MentionedVariables = std::map<std::string, variables::Mention>;

// As in Compose, the check needs neither the files nor the variables of secrets and configs.
Status CheckConsistency(compose::Project project, compose::Sources sources) {
  if (convert::Fields(project.root)["services"].entries().empty()) return Status::Ok();
  project.lookup = [given = project.lookup](const std::string& name) {
    return std::optional(given(name).value_or("-"));
  };
  sources.read = [](const std::string&) -> Result<std::string> { return std::string("{}"); };
  return convert::ToStack(project, sources).status();
}

Result<compose::Project> ReadShownProject(Invocation& run) {
  compose::Sources sources = OfflineSourcesOf(run);
  sources.named_services = run.arguments;
  if (run.flags.Given("hash")) sources.named_services = Split(run.flags.String("hash"), ',');
  sources.keeps_variables = run.flags.Bool("no-interpolate") || run.flags.Bool("variables");
  const bool lists_names = std::ranges::any_of(
      std::array{"services", "volumes", "networks", "profiles", "models", "images", "environment"},
      [&run](const char* flag) { return run.flags.Bool(flag); });
  sources.keeps_env_files =
      sources.keeps_variables || lists_names || run.flags.Bool("no-env-resolution");
  if (sources.keeps_variables) sources.profiles = {"*"};
  auto project = compose::ReadProject(sources);
  if (project.status().code() == Code::kNotFound)
    return Status(Code::kNotFound, "no configuration file provided: not found");
  Status status = project.status();
  if (status.ok() && !sources.keeps_variables && !run.flags.Bool("no-consistency"))
    status = CheckConsistency(*project, sources);
  if (!status.ok()) return status.WithMessage(Escaped(status.message()));
  for (const std::string& warning : project->warnings) run.Warn(warning);
  return project;
}

void PrintLines(Invocation& run, const std::vector<std::string>& lines) {
  for (const std::string& line : lines) run.out += Escaped(line) + "\n";
}

void AddMentionsBelow(const config::Node& node, MentionedVariables* mentions) {
  variables::AddMentions(node.scalar, mentions);
  for (const config::Node& item : node.items) AddMentionsBelow(item, mentions);
  for (const config::Entry& entry : node.entries) {
    // An item such as "${NAME}=value" has become a key.
    variables::AddMentions(entry.key, mentions);
    AddMentionsBelow(entry.value, mentions);
  }
}

void PrintVariables(Invocation& run, const compose::Project& project) {
  MentionedVariables mentions;
  AddMentionsBelow(project.root, &mentions);
  Table table(20, 3);
  table.Row({"NAME", "REQUIRED", "DEFAULT VALUE", "ALTERNATE VALUE"});
  auto json = nlohmann::json::object();
  config::Node yaml = compose::EmptyNode(config::Node::Kind::kMap, {});
  for (const auto& [name, mention] : mentions) {
    const std::string required = mention.required ? "true" : "false";
    table.Row({name, required, mention.default_value, mention.if_set});
    json[name] = {{"Name", name},
                  {"DefaultValue", mention.default_value},
                  {"PresenceValue", mention.if_set},
                  {"Required", mention.required}};
    config::Node one = compose::EmptyNode(config::Node::Kind::kMap, {});
    one.entries = {{"name", {}, compose::TextNode(name, {})},
                   {"defaultvalue", {}, compose::TextNode(mention.default_value, {})},
                   {"presencevalue", {}, compose::TextNode(mention.if_set, {})},
                   {"required", {}, compose::PlainNode(required, {})}};
    yaml.entries.push_back({name, {}, std::move(one)});
  }
  const std::string format = run.flags.String("format");
  run.out += format == "json"   ? base::WriteJson(json, 4) + "\n"
             : format == "yaml" ? compose::ToPlainYaml(yaml)
                                : table.Text();
}

void PrintEnvironment(Invocation& run, const compose::Project& project) {
  std::set<std::string> names = project.defined_variables;
  names.emplace(compose::kNameVariable);
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    names.emplace(text.substr(0, text.find('=')));
  }
  for (const std::string& name : names) {
    if (const auto value = project.lookup(name)) run.out += fmt::format("{}={}\n", name, *value);
  }
}

std::string ImageOfShownService(const config::Node& shown, const std::string& key) {
  const std::string image = compose::ScalarOf(*shown.Find("services")->Find(key), "image");
  return image.empty() ? ToLower(compose::ScalarOf(shown, "name") + "-" + key) : image;
}

// The hash changes whenever the service's definition does, but it is not the number that Compose
// computes.
Status PrintHashes(Invocation& run, const config::Node& shown) {
  const nlohmann::json services = ShownJson(shown)["services"];
  const std::string wanted = run.flags.String("hash");
  std::vector<std::string> keys = wanted == "*" ? ServicesInOrder(shown) : Split(wanted, ',');
  std::ranges::sort(keys);
  for (const std::string& key : keys) {
    if (!services.contains(key)) return {Code::kNotFound, "no such service: " + Escaped(key)};
    nlohmann::json service = services[key];
    // These keys do not affect a container.
    for (const char* other : {"build", "pull_policy", "scale", "depends_on", "profiles"})
      service.erase(other);
    if (service.contains("deploy")) service["deploy"].erase("replicas");
    const std::string digest = registry::DigestOf(base::WriteJson(service));
    run.out += fmt::format("{} {}\n", key, digest.substr(digest.find(':') + 1));
  }
  return Status::Ok();
}

Status AddImageDigests(Invocation& run, config::Node* shown) {
  Logins logins(run);
  std::vector<std::pair<config::Node*, ImageQuery>> images;
  std::set<ImageQuery> queries;
  for (config::Entry& service : shown->Find("services")->entries) {
    config::Node* image = service.value.Find("image");
    if (image == nullptr || !registry::IsMovableTag(image->scalar)) continue;
    SWARM_ASSIGN_OR_RETURN(const std::string login, logins.Find(image->scalar));
    queries.insert(images.emplace_back(image, ImageQuery{image->scalar, login, ""}).second);
  }
  const ImageAnswers answers = LookUpImages(queries, run.environment.registry_timeout);
  for (const auto& [image, query] : images) {
    const Result<RegistryImage>& found = answers.at(query);
    if (!found.ok()) return found.status().WithContext("cannot resolve the image " + query.image);
    SWARM_ASSIGN_OR_RETURN(const auto name, registry::ParseReference(query.image));
    image->scalar =
        fmt::format("{}/{}:{}@{}", name.registry, name.repository, name.tag, found->digest);
  }
  return Status::Ok();
}

// Leaves an override file that sets nothing but images.
void KeepOnlyImages(config::Node* shown) {
  std::erase_if(shown->entries, [](const config::Entry& one) { return one.key != "services"; });
  auto& services = shown->Find("services")->entries;
  for (config::Entry& service : services)
    std::erase_if(service.value.entries,
                  [](const config::Entry& one) { return one.key != "image"; });
  std::erase_if(services, [](const config::Entry& one) { return one.value.entries.empty(); });
}

Status PrintProject(Invocation& run, config::Node shown) {
  const bool locks = run.flags.Bool("lock-image-digests");
  if (locks || run.flags.Bool("resolve-image-digests"))
    SWARM_RETURN_IF_ERROR(AddImageDigests(run, &shown));
  if (locks) KeepOnlyImages(&shown);
  const std::string text = run.flags.String("format") == "json"
                               ? base::WriteJson(ShownJson(shown), 2) + "\n"
                               : compose::ToPlainYaml(shown);
  if (run.flags.Bool("quiet")) return Status::Ok();
  const std::string path = run.flags.String("output");
  if (path.empty()) {
    run.out += text;
  } else if (!run.flags.Bool("dry-run")) {
    // The text has the values of env files and of the variables that the cluster stores.
    const base::Fd file(open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    if (!file || !base::WriteAll(file.get(), text)) return SystemError("cannot write " + path);
  }
  return Status::Ok();
}

// Returns nothing unless a flag asks for a list of names.
std::optional<std::vector<std::string>> ListedNames(const Flags& flags,
                                                    const compose::Project& project,
                                                    const config::Node& shown) {
  if (flags.Bool("services")) return ServicesInOrder(shown);
  std::vector<std::string> out;
  for (const char* kind : {"volumes", "networks", "models"}) {
    if (!flags.Bool(kind)) continue;
    for (const config::Entry& one : convert::Fields(shown)[kind].entries()) out.push_back(one.key);
    return out;
  }
  if (flags.Bool("profiles")) {
    std::set<std::string> all;
    for (const auto& [key, own] : project.profiles) all.insert_range(own);
    return std::vector(all.begin(), all.end());
  }
  if (!flags.Bool("images")) return std::nullopt;
  for (const std::string& key : ServicesInOrder(shown))
    out.push_back(ImageOfShownService(shown, key));
  return out;
}

Status ComposeConfig(Invocation& run) {
  const Flags& flags = run.flags;
  const std::string format = flags.String("format");
  if (!format.empty() && format != "yaml" && format != "json" &&
      (format != "table" || !flags.Bool("variables")))
    return run.Misused("unsupported format " + gotext::Quote(format) + "; use yaml or json");
  SWARM_ASSIGN_OR_RETURN(const compose::Project project, ReadShownProject(run));
  const bool is_interpolated = !flags.Bool("no-interpolate") && !flags.Bool("variables");
  const ShownForm form{
      .services = flags.Bool("services") ? std::vector<std::string>() : run.arguments,
      .normalizes = !flags.Bool("no-normalize"),
      .keeps_unused = flags.Bool("all-resources") || !is_interpolated,
      .resolves_paths = !flags.Bool("no-path-resolution"),
      .is_interpolated = is_interpolated};
  SWARM_ASSIGN_OR_RETURN(config::Node shown, ShownProject(project, form));
  if (const auto names = ListedNames(flags, project, shown)) {
    PrintLines(run, *names);
  } else if (flags.Given("hash")) {
    SWARM_RETURN_IF_ERROR(PrintHashes(run, shown));
  } else if (flags.Bool("variables")) {
    PrintVariables(run, project);
  } else if (flags.Bool("environment")) {
    PrintEnvironment(run, project);
  } else {
    SWARM_RETURN_IF_ERROR(PrintProject(run, std::move(shown)));
  }
  if (flags.Bool("quiet")) run.out = {};
  return Status::Ok();
}

Command ComposeConfigCommand() {
  using K = FlagKind;
  std::vector<FlagSpec> flags = {
      {"environment", 0, K::kBool, "", "Print the variables that the files can use"},
      {.name = "format",
       .default_text = "",
       .help = "Output format: yaml or json",
       .choices = {"yaml", "json"}},
      {"hash", 0, K::kString, "", "Print a hash of each of these services, or of all with '*'"},
      {"images", 0, K::kBool, "", "Print the names of the images"},
      {"lock-image-digests", 0, K::kBool, "", "Print an override file with the images' digests"},
      {"models", 0, K::kBool, "", "Print the names of the models"},
      {"networks", 0, K::kBool, "", "Print the names of the networks"},
      {"no-consistency", 0, K::kBool, "", "Do not check that the project can be deployed"},
      {"no-env-resolution", 0, K::kBool, "", "Do not read the services' env files"},
      {"no-interpolate", 0, K::kBool, "", "Do not replace variables"},
      {"no-normalize", 0, K::kBool, "", "Do not add implied names, networks and dependencies"},
      {"no-path-resolution", 0, K::kBool, "", "Do not make paths absolute"},
      {.name = "output",
       .shorthand = 'o',
       .default_text = "",
       .help = "Write the project to this file; a new file is private",
       .completes = Completes::kFiles},
      {"profiles", 0, K::kBool, "", "Print the names of the profiles"},
      {"quiet", 'q', K::kBool, "", "Only check the files"},
      {"resolve-image-digests", 0, K::kBool, "", "Add the registries' digests to the images"},
      {"services", 0, K::kBool, "", "Print the names of the services"},
      {"variables", 0, K::kBool, "", "Print the variables that the files use, with their defaults"},
      {"volumes", 0, K::kBool, "", "Print the names of the volumes"}};
  return {"config", {"convert"}, "[SERVICE...]", "Check the Compose files, and print them as one",
          flags,    {},          ComposeConfig};
}

const RegisteredCommand kComposeConfig(ComposeConfigCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
