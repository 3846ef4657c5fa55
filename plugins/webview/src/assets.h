// The files of the page and of its libraries. embed.cmake writes the definition.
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
