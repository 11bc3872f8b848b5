"""Draws ratios as bars. The scale is logarithmic, so half and twice the throughput have the same length."""
import math

# They stay distinct for readers with a colour deficiency.
COLOURS = ("#0072b2", "#e69f00", "#009e73")
WIDTH = 720
LEFT = 240
RIGHT = 680
TOP = 76
BAR = 13


def text_at(x: float, y: float, text: str, attributes: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" {attributes}>{text}</text>'


def bar_at(x: float, y: float, width: float, colour: str) -> str:
    return f'<rect x="{x:.0f}" y="{y:.0f}" width="{max(1, width):.0f}" height="{BAR - 2}" fill="{colour}"/>'


def draw_ratios(ratios: dict[str, dict[str, float]], modes: list[str]) -> str:
    """Returns an SVG picture with a group of bars for each load."""
    powers = [math.log2(ratio) for bars in ratios.values() for ratio in bars.values()]
    lowest = math.floor(min(-1, *powers))
    highest = math.ceil(max(1, *powers))
    height = TOP + BAR * (len(powers) + len(ratios))

    def x_of(ratio: float) -> float:
        return LEFT + (RIGHT - LEFT) * (math.log2(ratio) - lowest) / (highest - lowest)

    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" viewBox="0 0 {WIDTH} {height}"',
        ' font-family="sans-serif" font-size="12">',
        '<rect width="100%" height="100%" fill="white"/>',
        text_at(10, 20, "Throughput, as a multiple of a warm ZooKeeper's", 'font-size="15" font-weight="bold"')]
    for index, mode in enumerate(modes):
        parts += [bar_at(10 + 120 * index, 32, BAR, COLOURS[index]), text_at(28 + 120 * index, 42, mode)]
    for power in range(lowest, highest + 1):
        x = x_of(2 ** power)
        parts.append(f'<path d="M{x:.0f} {TOP - 6}V{height - 6}" stroke="{"#ddd" if power else "black"}"/>')
        parts.append(text_at(x, TOP - 10, f"{2 ** power:g}", 'text-anchor="middle"'))
    y = TOP
    for load, bars in ratios.items():
        parts.append(text_at(10, y + BAR * len(bars) / 2 + 3, load))
        for mode in sorted(bars, key=modes.index):
            start, end = sorted((x_of(1), x_of(bars[mode])))
            parts.append(bar_at(start, y, end - start, COLOURS[modes.index(mode)]))
            parts.append(text_at(end + 4, y + BAR - 3, f"{bars[mode]:.2f}", 'font-size="11"'))
            y += BAR
        y += BAR
    return "\n".join([*parts, "</svg>\n"])
