namespace Moldau.Broker.Configuration;

/// <summary>Writes keys and values in the format of a properties file.</summary>
internal static class PropertiesLines
{
    /// <summary>Returns a line for each key, in ASCII.</summary>
    public static string Of(IEnumerable<KeyValuePair<string, string>> settings) =>
        string.Concat(settings.Select(static each => $"{each.Key}={string.Concat(each.Value.Select(Escape))}\n"));

    private static string Escape(char letter) => letter is '\\' or < ' ' or > '~' ? $"\\u{(int)letter:x4}" : $"{letter}";
}
