using System.Globalization;
using Moldau.Metadata.Configuration;
using Moldau.Schemas.Text;

namespace Moldau.Declarative;

/// <summary>Parses sizes and durations with units, for files and for the command line.</summary>
internal static class Amounts
{
    /// <summary>The binary units of sizes, from the smallest.</summary>
    public const string SizeUnits = "KMGTP";

    /// <summary>Parses a number with an optional unit: 1000000, 500K, 50M, 50MiB, 1.5G.</summary>
    public static bool TryParseSize(string text, out long bytes)
    {
        string number = text.Trim();
        if (Array.Find(["iB", "B"], suffix => number.EndsWith(suffix, StringComparison.OrdinalIgnoreCase)) is { } found)
            number = number[..^found.Length];
        int unit = number.Length == 0 ? -1 : SizeUnits.IndexOf(char.ToUpperInvariant(number[^1]));
        return TryScale(unit >= 0 ? number[..^1] : number, Math.Pow(1024, unit + 1), out bytes);
    }

    /// <summary>Parses a <see cref="DurationText"/> into milliseconds.</summary>
    public static bool TryParseDuration(string text, out long ms)
    {
        bool isValid = DurationText.TryParse(text.Trim(), out TimeSpan duration);
        ms = (long)duration.TotalMilliseconds;
        return isValid;
    }

    /// <summary>Returns the value of a config in bytes or milliseconds if it has a unit that fits the key; otherwise null.</summary>
    public static string? WithoutUnit(ConfigKey key, string text)
    {
        if (key.Type is not (ConfigType.Int or ConfigType.Long) || text is not [.., var last] || !char.IsAsciiLetter(last))
            return null;
        long amount = 0;
        bool isValid = key.Name.EndsWith(".ms", StringComparison.Ordinal)
            ? TryParseDuration(text, out amount)
            : key.Name.Split('.').Contains("bytes") && TryParseSize(text, out amount);
        return isValid ? amount.ToString(CultureInfo.InvariantCulture) : null;
    }

    private static bool TryScale(string number, double factor, out long amount)
    {
        bool isNumber = TypedDecimal.TryParse(number, out TypedDecimal typed);
        double total = typed.ToDouble() * factor;
        bool isValid = isNumber && total is >= 0 and < long.MaxValue;
        amount = isValid ? (long)total : 0;
        return isValid;
    }
}
