using System.Globalization;

namespace Moldau.Metadata.Configuration;

/// <summary>
/// Finds broker keys that set the same thing in different units, such as <c>log.retention.ms</c> and <c>log.retention.hours</c>. They are
/// declared with the topic key that falls back to them.
/// </summary>
internal static class SynonymLookup
{
    private const long MinuteMs = 60_000,
        HourMs = 60 * MinuteMs;

    /// <summary>Returns the synonyms of a broker key in order of precedence, the key itself included.</summary>
    /// <remarks>
    /// A later key with the same unit as the first is not a synonym but its default: <c>log.flush.scheduler.interval.ms</c>.
    /// </remarks>
    public static IReadOnlyList<string> Of(string brokerKey)
    {
        foreach (ConfigKey key in ConfigCatalog.Topic.Keys)
        {
            if (key.BrokerKeys.Count < 2 || !key.BrokerKeys.Contains(brokerKey, StringComparer.Ordinal))
                continue;
            bool isDefault = brokerKey != key.BrokerKeys[0] && UnitMs(brokerKey) == UnitMs(key.BrokerKeys[0]);
            return isDefault ? [brokerKey] : key.BrokerKeys;
        }

        return [brokerKey];
    }

    /// <summary>
    /// Converts the value of a broker key for a topic or group key that falls back to it: hours to milliseconds, a list to its first entry.
    /// </summary>
    public static string Convert(ConfigKey key, string brokerKey, string text)
    {
        if (
            key.Type == ConfigType.String
            && ConfigCatalog.Broker.TryGet(brokerKey, out ConfigKey? source)
            && source.Type == ConfigType.List
        )
        {
            return ConfigText.List(text) is [var first, ..] ? first : "";
        }

        if (key.Type != ConfigType.Long || !ConfigText.TryWhole(text, out long number))
            return text;
        // Any negative retention of a broker means no limit; for a topic only -1 does.
        if (number < 0)
            return key.Name == TopicKeys.RetentionMs.Name ? "-1" : text;
        return UnitMs(brokerKey) == 1 ? text : (number * UnitMs(brokerKey)).ToString(CultureInfo.InvariantCulture);
    }

    private static long UnitMs(string brokerKey) =>
        brokerKey.EndsWith(".hours", StringComparison.Ordinal) ? HourMs
        : brokerKey.EndsWith(".minutes", StringComparison.Ordinal) ? MinuteMs
        : 1;
}
