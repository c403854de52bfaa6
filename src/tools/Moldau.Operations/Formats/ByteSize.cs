using System.Globalization;
using Moldau.Declarative;

namespace Moldau.Operations.Formats;

/// <summary>Formats and parses numbers of bytes with binary units.</summary>
internal static class ByteSize
{
    private const string Units = Amounts.SizeUnits;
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

    /// <inheritdoc cref="Amounts.TryParseSize"/>
    public static bool TryParse(string text, out long bytes) => Amounts.TryParseSize(text, out bytes);
}
