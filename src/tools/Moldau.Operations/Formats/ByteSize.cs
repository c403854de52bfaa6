using System.Globalization;

namespace Moldau.Operations.Formats;

/// <summary>Formats and parses numbers of bytes with binary units.</summary>
internal static class ByteSize
{
    private const string Units = "KMGTP";
    private const int Kilo = 1024;

    /// <summary>Returns a size as people read it, for example "1.5 GiB".</summary>
    public static string Text(long bytes)
    {
        if (bytes < Kilo)
            return Numbers.Count(bytes, "byte");
        double value = bytes;
        int unit = -1;
        for (; value >= Kilo && unit < Units.Length - 1; unit++)
            value /= Kilo;
        return string.Create(CultureInfo.InvariantCulture, $"{value:0.#} {Units[unit]}iB");
    }

    /// <summary>Parses a number with an optional unit: 1000000, 500K, 50M, 50MiB, 1.5G.</summary>
    public static bool TryParse(string text, out long bytes)
    {
        bytes = 0;
        string number = text.Trim();
        foreach (string suffix in (string[])["iB", "B"])
        {
            if (!number.EndsWith(suffix, StringComparison.OrdinalIgnoreCase))
                continue;
            number = number[..^suffix.Length];
            break;
        }

        int unit = number.Length == 0 ? -1 : Units.IndexOf(char.ToUpperInvariant(number[^1]));
        if (unit >= 0)
            number = number[..^1];
        if (!Numbers.TryParse(number, out double value) || value < 0)
            return false;
        double total = value * Math.Pow(Kilo, unit + 1);
        if (total >= long.MaxValue)
            return false;
        bytes = (long)total;
        return true;
    }
}
