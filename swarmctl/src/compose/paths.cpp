#include "compose/paths.h"

#include <filesystem>

namespace swarm::ctl::compose {

std::string CleanPath(const std::string& path) {
  std::string out = std::filesystem::path(path).lexically_normal().string();
  if (out.size() > 1 && out.back() == '/') out.pop_back();
  return out;
}

std::string JoinPath(const std::string& folder, const std::string& path) {
  return CleanPath((std::filesystem::path(folder) / path).string());
}

std::string FolderOf(const std::string& file) {
  return std::filesystem::path(file).parent_path().string();
}

std::string PathFrom(const std::string& folder, const std::string& path) {
  std::error_code error;
  return std::filesystem::absolute(path, error).lexically_normal().lexically_relative(folder);
}

Status MakeAbsolute(Node* path, const Scope& scope) {
  std::string& text = path->scalar;
  if (text.starts_with('~')) {
    // Versions of Compose disagree about this form, and none takes it for a user's home.
    if (text.size() > 1 && text[1] != '/') {
      return ErrorAt(
          path->place,
          "~ stands only for your own home, as in ~/data; write the whole path in place of " +
              text);
    }
    const std::string home = scope.lookup("HOME").value_or("");
    if (home.empty()) return ErrorAt(path->place, "~ stands for HOME, which is not set");
    text = JoinPath(scope.folder, home + "/" + text.substr(1));
  } else if (!text.starts_with('/')) {
    text = JoinPath(scope.folder, text);
  }
  return Status::Ok();
}

bool IsRemoteContext(std::string_view context) {
  return context.find("://") != std::string_view::npos || context.starts_with("git@") ||
         context.starts_with("github.com/") || context.starts_with("service:");
}

}  // namespace swarm::ctl::compose
