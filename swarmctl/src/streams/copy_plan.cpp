#include "streams/copy_plan.h"

namespace swarm::ctl {
namespace {

CopyPlan SplitLastName(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  const auto slash = path.rfind('/');
  if (slash == std::string::npos) return {".", path};
  return {slash == 0 ? "/" : path.substr(0, slash), path.substr(slash + 1)};
}

}  // namespace

CopyArgument ParseCopyArgument(const std::string& text) {
  const auto colon = text.find(':');
  if (colon == std::string::npos || colon == 0 || text.starts_with('.') || text.find('/') < colon) {
    return {"", text};
  }
  return {text.substr(0, colon), text.substr(colon + 1)};
}

bool MeansContents(const std::string& path) {
  const std::string name = SplitLastName(path).name;
  return name.empty() || name == "." || name == "..";
}

Result<CopyPlan> PlanCopy(const std::string& source, bool source_is_folder,
                          const std::string& destination, PathKind destination_kind) {
  const auto refused = [&](const char* why) {
    return Status(Code::kFailedPrecondition, "cannot copy to " + destination + ": " + why);
  };
  if (destination_kind == PathKind::kFolder) {
    return CopyPlan{destination, MeansContents(source) ? "" : SplitLastName(source).name};
  }
  if (destination_kind == PathKind::kOther) return refused("it is neither a file nor a folder");
  if (destination_kind == PathKind::kFile && source_is_folder) {
    return refused("it is a file, and the source is a folder");
  }
  if (MeansContents(destination) || (destination.ends_with('/') && !source_is_folder)) {
    return refused("there is no such folder");
  }
  return SplitLastName(destination);
}

}  // namespace swarm::ctl
