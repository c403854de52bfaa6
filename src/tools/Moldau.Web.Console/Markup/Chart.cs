using System.Globalization;
using System.Text;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Web.Visitors;

namespace Moldau.Web.Markup;

/// <summary>
/// Draws values over time, with axes. Labels are HTML beside the drawing, so that they keep their size when it is stretched. The field
/// <c>span</c> of the address has the minutes that are shown.
/// </summary>
/// <param name="html">The page.</param>
/// <param name="now">The time at the right end.</param>
internal sealed class Chart(Html html, DateTimeOffset now)
{
    private const string SpanField = "span";

    private const int Width = 600,
        Height = 100;

    private static readonly int[] SpanMinutes = [1, 5, 15, 30];

    // Their halves, which label the middle line, are round too.
    private static readonly int[] Tops = [2, 4, 6, 8, 10];

    private readonly int minutes = SpanMinutes.FirstOrDefault(each => $"{each}" == html.Query?[SpanField], 5);

    private long EndMs => now.ToUnixTimeMilliseconds();

    private long BeginMs => EndMs - minutes * 60_000L;

    /// <summary>Writes a chart of amounts.</summary>
    /// <param name="title">The title.</param>
    /// <param name="samples">The samples, the latest last.</param>
    /// <param name="card">The value in the page's card of the same name, which is newer than the samples; null if it has none.</param>
    public void WriteCounts(string title, IReadOnlyList<Sample> samples, Cell? card = null) =>
        Write(title, samples, card, Phrases.Rate, RoundUp);

    /// <summary>Writes a chart of sizes.</summary>
    /// <inheritdoc cref="WriteCounts"/>
    public void WriteBytes(string title, IReadOnlyList<Sample> samples, Cell? card = null) =>
        Write(
            title,
            samples,
            card,
            static bytes => ByteSize.Text((long)bytes),
            static highest =>
            {
                double unit = Math.Pow(1024, Math.Floor(Math.Log(Math.Max(highest, 1), 1024)));
                return RoundUp(highest / unit) * unit;
            }
        );

    /// <summary>Writes the links to the other time spans.</summary>
    public void WriteSpans()
    {
        html.Write($"<p class=\"hint spans\">Last");
        foreach (int each in SpanMinutes)
        {
            if (each == minutes || html.Query is not { } query)
                html.Write($" <b>{each} min</b>");
            else
                html.Write($" <a href=\"{query.With((SpanField, $"{each}"))}\">{each} min</a>");
        }

        html.Write($" <span>Measured while this console is open. Times are in UTC.</span></p>");
    }

    private static double RoundUp(double highest)
    {
        double power = Math.Pow(10, Math.Floor(Math.Log10(Math.Max(highest, 1))));
        return power * Tops.FirstOrDefault(top => top * power >= highest, 10);
    }

    private void Write(string title, IReadOnlyList<Sample> samples, Cell? card, Func<double, string> text, Func<double, double> roundUp)
    {
        Sample[] present = card?.Number is { } value ? [new Sample(EndMs, value)] : [],
            shown = [.. samples.Where(sample => sample.TimeMs >= BeginMs), .. present];
        string latest = card?.Text ?? (Sample.Latest(shown, now) is { } last ? text(last) : Cell.None);
        double highest = shown.Length == 0 ? 0 : shown.Max(static sample => sample.Value),
            top = roundUp(highest);
        string range =
            shown.Length == 0 ? "not measured yet" : $"lowest {text(shown.Min(static each => each.Value))}, highest {text(highest)}";
        html.Write(
            $"""
            <figure class="chart"><figcaption>{title} <b>{latest}</b>
            <span class="hint">{range}</span></figcaption>
            <div class="y" aria-hidden="true"><span>{text(top)}</span><span>{text(top / 2)}</span><span>0</span></div>
            <svg role="img" aria-label="{title} in the last {minutes} min: {range}" viewBox="0 0 {Width} {Height}"
            preserveAspectRatio="none">
            <path class="grid" d="M0 0H{Width}M0 {Height / 2}H{Width}M{Width / 2} 0V{Height}"/><path class="values" d="{PathOf(
                shown,
                top
            )}"/>
            """
        );
        WriteTips(shown, text);
        html.Write(
            $"""
            </svg><div class="x" aria-hidden="true"><span>{Clock(BeginMs)}</span><span>{Clock((BeginMs + EndMs) / 2)}</span>
            <span>{Clock(EndMs)}</span></div></figure>
            """
        );
    }

    // The line is interrupted where samples are missing. A single sample is a dot.
    private string PathOf(Sample[] shown, double top)
    {
        var path = new StringBuilder();
        for (int i = 0; i < shown.Length; i++)
        {
            bool follows = i > 0 && shown[i].TimeMs - shown[i - 1].TimeMs <= Sample.GapMsMax;
            double y = Height - shown[i].Value / top * Height;
            path.Append(CultureInfo.InvariantCulture, $"{(follows ? 'L' : 'M')}{XOf(shown[i]):0.#} {y:0.#}{(follows ? "" : "h0")}");
        }

        return path.ToString();
    }

    // Browsers show the title of the strip under the pointer.
    private void WriteTips(Sample[] shown, Func<double, string> text)
    {
        double width = Width * ClusterTrends.Interval.TotalMinutes / minutes;
        foreach (Sample sample in shown)
        {
            html.Write($"<rect x=\"{XOf(sample) - width / 2:0.#}\" width=\"{width:0.#}\" height=\"{Height}\">");
            html.Write($"<title>{Clock(sample.TimeMs)}: {text(sample.Value)}</title></rect>");
        }
    }

    private double XOf(Sample sample) => (double)(sample.TimeMs - BeginMs) / (EndMs - BeginMs) * Width;

    private static string Clock(long timeMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("HH:mm:ss", CultureInfo.InvariantCulture);
}
