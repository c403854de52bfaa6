namespace Moldau.Connect.Sinks;

/// <summary>Reads the kinds of values that the settings of several sinks have.</summary>
internal static class Settings
{
    /// <summary>Returns the member of an enum that a key with choices names. <c>record_key</c> stands for <c>RecordKey</c>.</summary>
    public static T Choice<T>(ConnectConfig config, string key)
        where T : struct, Enum => Enum.Parse<T>(config.GetString(key).Replace("_", "", StringComparison.Ordinal), ignoreCase: true);

    /// <exception cref="ConfigException">There is no such time zone.</exception>
    public static TimeZoneInfo Zone(ConnectConfig config, string key)
    {
        string id = config.GetString(key);
        return TimeZoneInfo.TryFindSystemTimeZoneById(id, out TimeZoneInfo? zone)
            ? zone
            : throw new ConfigException(
                key,
                $"'{id}' is no time zone of this machine. Use a name such as Europe/Prague, and install tzdata"
            );
    }
}
