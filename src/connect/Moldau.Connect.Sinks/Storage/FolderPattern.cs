using System.Globalization;
using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents a <c>path.format</c>, which is a pattern of Joda-Time. Unlike in <c>SimpleDateFormat</c>, <c>Y</c> is the ordinary year there.</summary>
internal sealed class FolderPattern
{
    private const string Key = "path.format",
        Letters = "YyxwMdDeEHkms";

    private readonly JavaDatePattern.Part[] parts;

    /// <exception cref="ConfigException">The pattern is invalid, or needs names in another language.</exception>
    public FolderPattern(string pattern, string locale)
    {
        try
        {
            parts = [.. JavaDatePattern.Split(pattern.Trim('/'))];
        }
        catch (FormatException invalid)
        {
            throw new ConfigException(Key, invalid.Message);
        }
        if (parts.FirstOrDefault(static part => part.Literal is null && !Letters.Contains(part.Letter)) is { Count: > 0 } unknown)
            throw new ConfigException(Key, $"'{unknown.Letter}' is not one of the letters {Letters}; put text in single quotes");
        bool isEnglish = locale is "" or "US" || locale.StartsWith("en", StringComparison.OrdinalIgnoreCase);
        if (!isEnglish && Array.Exists(parts, static part => part is { Letter: 'E' } or { Letter: 'M', Count: > 2 }))
            throw new ConfigException("locale", "the names of months and days exist only in English; use numbers in path.format");
        if (Format(DateTime.UnixEpoch).Split('/').Any(static folder => folder is "" or "." or ".."))
            throw new ConfigException(Key, "a folder between its slashes is empty, '.' or '..'");
    }

    public string Format(DateTime local) => string.Concat(parts.Select(part => part.Literal ?? Format(part, local)));

    private static string Format(JavaDatePattern.Part part, DateTime time) =>
        part.Letter switch
        {
            'Y' or 'y' => part.Pad(part.Count == 2 ? time.Year % 100 : time.Year),
            'x' => part.Pad(part.Count == 2 ? ISOWeek.GetYear(time) % 100 : ISOWeek.GetYear(time)),
            'w' => part.Pad(ISOWeek.GetWeekOfYear(time)),
            'M' when part.Count <= 2 => part.Pad(time.Month),
            'M' => time.ToString(part.Count == 3 ? "MMM" : "MMMM", CultureInfo.InvariantCulture),
            'E' => time.ToString(part.Count < 4 ? "ddd" : "dddd", CultureInfo.InvariantCulture),
            'd' => part.Pad(time.Day),
            'D' => part.Pad(time.DayOfYear),
            'e' => part.Pad((((int)time.DayOfWeek + 6) % 7) + 1),
            'H' => part.Pad(time.Hour),
            'k' => part.Pad(time.Hour == 0 ? 24 : time.Hour),
            'm' => part.Pad(time.Minute),
            _ => part.Pad(time.Second),
        };
}
