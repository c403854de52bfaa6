using System.Globalization;
using System.Text;
using Moldau.Web.Visitors;

namespace Moldau.Web.Markup;

/// <summary>Draws numbers over time as a small line in a row of a table. <see cref="Chart"/> has axes.</summary>
internal static class Sparkline
{
    private const int Width = 160,
        Height = 28;

    /// <summary>Writes the line. Two values are the least that make one.</summary>
    /// <param name="html">The page.</param>
    /// <param name="values">The values, the latest last.</param>
    /// <param name="label">What the line shows, for those who cannot see it.</param>
    public static void Write(Html html, IReadOnlyList<Sample> values, string label)
    {
        if (values.Count < 2)
        {
            html.Write($"<span class=\"empty\">–</span>");
            return;
        }

        // With room above, so that a constant value does not look like the border of its row.
        double highest = Math.Max(values.Max(static sample => sample.Value) * 1.4, double.Epsilon);
        var points = new StringBuilder();
        for (int i = 0; i < values.Count; i++)
            points.Append(
                CultureInfo.InvariantCulture,
                $"{i * (double)Width / (values.Count - 1):0.#},{Height - 1 - values[i].Value / highest * (Height - 2):0.#} "
            );
        html.Write(
            $"<svg class=\"line\" role=\"img\" aria-label=\"{label}\" viewBox=\"0 0 {Width} {Height}\">"
                + $"<polyline points=\"{points.ToString()}\"/></svg>"
        );
    }
}
