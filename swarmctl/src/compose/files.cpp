#include "compose/files.h"

#include <algorithm>
#include <utility>

#include "compose/paths.h"
#include "output/words.h"

namespace swarm::ctl::compose {
namespace {

bool IsMissing(const Status& error) {
  return error.code() == Code::kNotFound || error.cause() == Cause::kNoSuchFile;
}

std::string ShownName(const std::string& path) { return path.empty() ? "standard input" : path; }

}  // namespace

const Result<std::string>& Files::Cached(const std::string& path) {
  auto found = contents_.find(path);
  if (found == contents_.end()) {
    found = contents_.emplace(path, sources_.read(path)).first;
    if (found->second.ok()) paths_.push_back(path);
  }
  return found->second;
}

void Files::UseStored(std::map<std::string, variables::Variables> stored,
                      const std::string& folder) {
  stored_ = std::move(stored);
  folder_ = folder;
}

std::string Files::InProject(const std::string& path) const { return PathFrom(folder_, path); }

const variables::Variables* Files::StoredFor(const std::string& path) const {
  const auto found = stored_.empty() ? stored_.end() : stored_.find(InProject(path));
  return found == stored_.end() ? nullptr : &found->second;
}

bool Files::Exists(const std::string& path) { return !IsMissing(Cached(path).status()); }

Result<std::string_view> Files::Use(const std::string& path, const Place& place) {
  const Result<std::string>& bytes = Cached(path);
  const std::string prefix = place.source.empty() ? "" : place.ToString() + ": ";
  if (!bytes.ok()) return Status(Code::kInvalidArgument, prefix + bytes.status().message());
  if (bytes->size() > kMaxFileBytes) {
    return Status(Code::kInvalidArgument, prefix + ShownName(path) + " has " +
                                              std::to_string(bytes->size()) +
                                              " bytes, and a file has at most " +
                                              std::to_string(kMaxFileBytes >> 20) + " MiB");
  }
  SWARM_RETURN_IF_ERROR(context_->budget.AddValues(
      {0, bytes->size(), 0}, place.source.empty() ? Place{ShownName(path)} : place));
  return std::string_view(*bytes);
}

Result<std::vector<Node>> Files::ReadDocuments(const std::string& path, const Place& place) {
  SWARM_ASSIGN_OR_RETURN(const std::string_view bytes, Use(path, place));
  SWARM_ASSIGN_OR_RETURN(
      std::vector<Node> documents,
      config::ParseYamlDocuments(bytes, ShownName(path), config::Aliases::kCopied));
  // The file's own bytes are already counted, but YAML aliases may expand to more.
  std::size_t counted = bytes.size();
  for (const Node& document : documents) {
    config::Extent extent = Measure(document);
    const std::size_t own = std::min(counted, extent.bytes);
    counted -= own;
    extent.bytes -= own;
    SWARM_RETURN_IF_ERROR(context_->budget.AddValues(extent, document.place));
  }
  return documents;
}

Status Files::ReadVariables(const std::string& path, const Place& place,
                            variables::EnvFormat format, const variables::Lookup& outside,
                            variables::Variables* variables) {
  variables::Expansion* expansion = &context_->expansion;
  const variables::Variables* stored = StoredFor(path);
  if (stored == nullptr) {
    SWARM_ASSIGN_OR_RETURN(const std::string_view bytes, Use(path, place));
    return variables::ReadEnvFile(bytes, path, format, outside, expansion, variables);
  }
  if (Exists(path) && Cached(path).status().cause() != Cause::kIsDirectory) {
    SWARM_ASSIGN_OR_RETURN(const std::string_view bytes, Use(path, place));
    const variables::Lookup others =
        variables::WithFallback(variables::WithFallback(outside, *stored), *variables);
    variables::Variables local;
    SWARM_RETURN_IF_ERROR(variables::ReadEnvFile(bytes, path, format, others, expansion, &local));
    WarnOfDifferences(InProject(path), local, *stored);
    for (auto& [name, value] : local) (*variables)[name] = std::move(value);
  }
  std::size_t bytes = 0;
  for (const auto& [name, value] : *stored) {
    (*variables)[name] = value;
    bytes += name.size() + value.size();
  }
  expansion->statements += stored->size();
  return context_->budget.AddValues({0, bytes, 0}, place.source.empty() ? Place{path} : place);
}

void Files::WarnOfDifferences(const std::string& file, const variables::Variables& local,
                              const variables::Variables& stored) {
  std::vector<std::string> other;
  std::vector<std::string> further;
  for (const auto& [name, value] : local) {
    const auto found = stored.find(name);
    if (found == stored.end() && !variables::ChoosesProject(name)) further.push_back(name);
    if (found != stored.end() && found->second != value) other.push_back(name);
  }
  if (!other.empty()) context_->warnings.push_back(StaleText(file, other));
  if (further.empty()) return;
  context_->warnings.push_back(file + " also sets " + Shortened(Join(further, ", "), 200) +
                               ", which the cluster does not store");
}

std::string StaleText(const std::string& file, const std::vector<std::string>& names) {
  return file + " differs from the stored variables in " + Shortened(Join(names, ", "), 200) +
         "; the stored values are used. To change them, run `swarmctl stack env set`";
}

Result<variables::Lookup> Files::AddVariables(const variables::Lookup& outside,
                                              const std::vector<Node>& paths) {
  variables::Variables values;
  for (const Node& path : paths) {
    SWARM_RETURN_IF_ERROR(
        ReadVariables(path.scalar, path.place, variables::EnvFormat::kCompose, outside, &values));
  }
  context_->NoteLookups(kInVariableFiles);
  for (const auto& [name, value] : values) context_->defined_variables.insert(name);
  return variables::WithFallback(outside, std::move(values));
}

Result<variables::Lookup> Files::AddDotEnv(const variables::Lookup& outside,
                                           const std::string& folder) {
  const std::string path = JoinPath(folder, ".env");
  const Status& status = Cached(path).status();
  if (status.ok() || StoredFor(path) != nullptr) return AddVariables(outside, {TextNode(path, {})});
  // A Python virtual environment is often a folder named .env.
  if (IsMissing(status) || status.cause() == Cause::kIsDirectory) return outside;
  return Status(Code::kInvalidArgument,
                status.message() + "; make it readable, or name another file with --env-file");
}

}  // namespace swarm::ctl::compose
