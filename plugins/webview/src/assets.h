// The files of the page, compiled in. CMakeLists.txt makes assets.cpp from the folder page/.
#pragma once

#include <span>
#include <string_view>

namespace swarm::webview {

struct Asset {
  std::string_view path;  // "/app.js"
  std::string_view type;
  std::string_view content;
};

std::span<const Asset> Assets();

}  // namespace swarm::webview
