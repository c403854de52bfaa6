using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Broker.Configuration;

/// <summary>Finds the login modules of a listener.</summary>
internal static class JaasLogins
{
    private const string ServerSection = "KafkaServer";

    /// <summary>
    /// Returns the login module in <c>listener.name.NAME.MECHANISM.sasl.jaas.config</c>. Without that key, returns those in the section
    /// <c>NAME.KafkaServer</c> of the JAAS file, or in its section <c>KafkaServer</c>; none if there is no such section.
    /// </summary>
    /// <exception cref="ConfigException">The key or the file is malformed.</exception>
    public static IReadOnlyList<JaasEntry> OfListener(ListenerValues values, string mechanism)
    {
        if (values.FindOf(mechanism, SaslKeys.SaslJaasConfig) is { } text)
            return [Read(values.NameOf(mechanism, SaslKeys.SaslJaasConfig), () => JaasText.ParseEntry(text))];
        if (values.Get(MoldauKeys.JaasConfig) is not { Length: > 0 } file)
            return [];
        IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>> sections = Read(MoldauKeys.JaasConfig.Name, () => JaasText.ParseFile(file));
        return sections.GetValueOrDefault($"{values.Listener}.{ServerSection}") ?? sections.GetValueOrDefault(ServerSection) ?? [];
    }

    private static T Read<T>(string key, Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (FormatException e)
        {
            throw new ConfigException(key, "[hidden]", e.Message);
        }
    }
}
