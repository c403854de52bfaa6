namespace Moldau.Connect.Postgres;

/// <summary>Reads the forms that values have in Debezium's configurations.</summary>
internal static class ConfigValues
{
    /// <summary>Returns the value of a key, or null if it has none or an empty one.</summary>
    public static string? Text(this ConnectConfig config, string key) => config.GetStringOrNull(key) is { Length: > 0 } text ? text : null;

    /// <summary>Returns the value of a key if it is set, else that of the key which it has replaced, else its default.</summary>
    public static string Renamed(this ConnectConfig config, string key, string oldKey) =>
        !config.IsSet(key) && config.Text(oldKey) is { } old ? old : config.GetString(key);

    public static string[] Split(this ConnectConfig config, string key, char separator) =>
        (config.Text(key) ?? "").Split(separator, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the member that a key's value names, or <paramref name="absent"/> if it has no value.</summary>
    public static T Mode<T>(this ConnectConfig config, string key, T absent = default)
        where T : struct, Enum => config.Text(key) is { } word ? ModeOf<T>(word) : absent;

    public static T ModeOf<T>(string word)
        where T : struct, Enum => Enum.Parse<T>(string.Concat(word.Where(char.IsAsciiLetterOrDigit)), ignoreCase: true);
}
