#include "compose/files.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "compose/paths.h"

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
  SWARM_ASSIGN_OR_RETURN(const std::string_view bytes, Use(path, place));
  return variables::ReadEnvFile(bytes, path, format, outside, &context_->expansion, variables);
}

Result<variables::Lookup> Files::AddVariables(const variables::Lookup& outside,
                                              const std::vector<Node>& paths) {
  const auto values = std::make_shared<variables::Variables>();
  for (const Node& path : paths) {
    SWARM_RETURN_IF_ERROR(ReadVariables(path.scalar, path.place, variables::EnvFormat::kCompose,
                                        outside, values.get()));
  }
  return variables::Lookup([outside, values](const std::string& name) {
    std::optional<std::string> value = outside(name);
    if (const auto found = values->find(name); !value && found != values->end()) {
      value = found->second;
    }
    return value;
  });
}

Result<variables::Lookup> Files::AddDotEnv(const variables::Lookup& outside,
                                           const std::string& folder) {
  const std::string path = JoinPath(folder, ".env");
  const Status& status = Cached(path).status();
  if (status.ok()) return AddVariables(outside, {TextNode(path, {})});
  // A Python virtual environment is often a folder named .env.
  if (IsMissing(status) || status.cause() == Cause::kIsDirectory) return outside;
  return Status(Code::kInvalidArgument,
                status.message() + "; make it readable, or name another file with --env-file");
}

}  // namespace swarm::ctl::compose
