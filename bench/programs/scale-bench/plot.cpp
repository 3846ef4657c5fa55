#include "plot.h"

#include <algorithm>
#include <cmath>
#include <cstdio>

namespace swarm::bench {
namespace {

constexpr double kWidth = 430;  // of a panel
constexpr double kHeight = 300;
constexpr double kLeft = 52;
constexpr double kRight = 70;  // space for the lines' names
constexpr double kTop = 44;
constexpr double kBottom = 48;
constexpr const char* kColors[] = {"#1f6feb", "#c2410c", "#15803d"};

std::string Text(double x, double y, const std::string& text, const char* style) {
  char out[400];
  std::snprintf(out, sizeof out, "<text x=\"%.1f\" y=\"%.1f\" %s>%s</text>\n", x, y, style,
                text.c_str());
  return out;
}

std::string Rule(double x1, double y1, double x2, double y2, const char* color) {
  char out[200];
  std::snprintf(out, sizeof out,
                "<line x1=\"%.1f\" y1=\"%.1f\" x2=\"%.1f\" y2=\"%.1f\" stroke=\"%s\"/>\n", x1, y1,
                x2, y2, color);
  return out;
}

// Formats a number like "1,000".
std::string Number(double value) {
  std::string out = std::to_string(std::llround(value));
  for (std::size_t at = out.size(); at > 3;) out.insert(at -= 3, ",");
  return out;
}

// Returns a round step size that reaches `most` in at most seven steps.
double StepFor(double most) {
  const double size = std::pow(10, std::floor(std::log10(most)));
  for (const double step : {0.2, 0.5, 1.0, 2.0}) {
    if (most / (step * size) <= 7) return step * size;
  }
  return 2 * size;
}

class Drawing {
 public:
  Drawing(const Panel& panel, double left, double max_y, double step)
      : panel_(panel), left_(left), max_y_(max_y), step_(step) {
    min_x_ = panel.lines.front().points.front().first;
    max_x_ = panel.lines.front().points.back().first;
    for (const Line& line : panel.lines) {
      min_x_ = std::min(min_x_, line.points.front().first);
      max_x_ = std::max(max_x_, line.points.back().first);
    }
  }

  std::string Draw() const {
    std::string out = Text(left_ + kLeft, 22, panel_.title, "font-weight=\"600\"");
    for (double y = 0; y <= max_y_ + step_ / 2; y += step_) {
      out += Rule(X(min_x_), Y(y), X(max_x_), Y(y), y == 0 ? "#6b7280" : "#e5e7eb");
      out += Text(X(min_x_) - 8, Y(y) + 4, Number(y), "text-anchor=\"end\" fill=\"#4b5563\"");
    }
    for (double x = std::pow(10, std::ceil(std::log10(min_x_) - 1e-9)); x <= max_x_ * 1.001;
         x *= 10) {
      out += Rule(X(x), Y(0), X(x), Y(0) + 5, "#6b7280");
      out += Text(X(x), Y(0) + 19, Number(x), "text-anchor=\"middle\" fill=\"#4b5563\"");
    }
    out += Text((X(min_x_) + X(max_x_)) / 2, kHeight - 8, panel_.x_name,
                "text-anchor=\"middle\" fill=\"#4b5563\"");
    for (std::size_t i = 0; i < panel_.lines.size(); ++i) {
      out += DrawLine(panel_.lines[i], kColors[i % std::size(kColors)]);
    }
    return out;
  }

 private:
  double X(double value) const {
    const double share = (std::log(value) - std::log(min_x_)) / (std::log(max_x_ / min_x_));
    return left_ + kLeft + share * (kWidth - kLeft - kRight);
  }
  double Y(double value) const {
    return kHeight - kBottom - value / max_y_ * (kHeight - kTop - kBottom);
  }
  std::string DrawLine(const Line& line, const std::string& color) const {
    std::string path;
    std::string marks;
    for (const auto& [x, y] : line.points) {
      char point[100];
      std::snprintf(point, sizeof point, "%s%.1f,%.1f", path.empty() ? "" : " ", X(x), Y(y));
      path += point;
      std::snprintf(point, sizeof point, "<circle cx=\"%.1f\" cy=\"%.1f\" r=\"3\" fill=\"", X(x),
                    Y(y));
      marks += point + color + "\"/>\n";
    }
    const auto& last = line.points.back();
    return "<polyline fill=\"none\" stroke-width=\"2\" stroke=\"" + color + "\" points=\"" + path +
           "\"/>\n" + marks +
           Text(X(last.first) + 8, Y(last.second) + 4, line.name,
                ("fill=\"" + color + "\"").c_str());
  }

  const Panel& panel_;
  const double left_;
  const double max_y_;
  const double step_;
  double min_x_;
  double max_x_;
};

}  // namespace

std::string DrawPlot(const std::string& y_name, const std::vector<Panel>& panels) {
  double most = 0;
  for (const Panel& panel : panels) {
    for (const Line& line : panel.lines) {
      for (const auto& [x, y] : line.points) most = std::max(most, y);
    }
  }
  const double step = StepFor(most);
  most = std::ceil(most / step) * step;
  const std::string width =
      std::to_string(std::lround(kWidth * static_cast<double>(panels.size())));
  const std::string height = std::to_string(std::lround(kHeight));
  std::string out = "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 " + width + " " +
                    height + "\" width=\"" + width + "\" height=\"" + height +
                    "\" font-family=\"sans-serif\" font-size=\"12\" fill=\"#111827\">\n"
                    "<rect width=\"100%\" height=\"100%\" fill=\"#ffffff\"/>\n";
  out += Text(kLeft, 37, y_name, "fill=\"#4b5563\"");
  for (std::size_t i = 0; i < panels.size(); ++i) {
    out += Drawing(panels[i], kWidth * static_cast<double>(i), most, step).Draw();
  }
  return out + "</svg>\n";
}

}  // namespace swarm::bench
