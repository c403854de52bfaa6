using System.Globalization;
using System.Text.RegularExpressions;

namespace Moldau.Declarative;

/// <summary>
/// Parses durations with units: <c>500ms</c>, <c>90s</c>, <c>1h30m</c>, <c>3d</c>, <c>2w</c>. Also takes them as commands and pages show
/// them: <c>30 min</c>, <c>7 days</c>.
/// </summary>
internal static partial class DurationText
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(300_000);

    private static readonly Dictionary<string, long> UnitMs = new(StringComparer.Ordinal)
    {
        ["ms"] = 1,
        ["s"] = 1000,
        ["m"] = 60_000,
        ["min"] = 60_000,
        ["h"] = 3_600_000,
        ["d"] = 86_400_000,
        ["day"] = 86_400_000,
        ["days"] = 86_400_000,
        ["w"] = 604_800_000,
    };

    /// <summary>Parses a duration. Units are in lower case, because <c>10M</c> is a size.</summary>
    public static bool TryParse(string text, out TimeSpan duration)
    {
        Match parts = Parts().Match(text);
        double ms = parts
            .Groups["number"]
            .Captures.Zip(parts.Groups["unit"].Captures)
            .Sum(static part => double.Parse(part.First.Value, CultureInfo.InvariantCulture) * UnitMs[part.Second.Value]);
        bool isValid = parts.Success && ms <= Longest.TotalMilliseconds;
        duration = isValid ? TimeSpan.FromMilliseconds((long)ms) : TimeSpan.Zero;
        return isValid;
    }

    [GeneratedRegex(@"\A(?:(?<number>[0-9]{1,15}) ?(?<unit>ms|min|days?|[smhdw]))+\z")]
    private static partial Regex Parts();
}
