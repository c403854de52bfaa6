using System.Text.RegularExpressions;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration.Providers;

/// <summary>
/// Replaces placeholders of the form <c>${provider:path:key}</c> in configuration values (KIP-297, KIP-421). <c>config.providers</c> lists
/// the providers; <c>config.providers.NAME.class</c> selects the implementation by the name of Kafka's class.
/// </summary>
/// <remarks>An unresolved placeholder is an error. Kafka uses it literally, for example as the name of a log directory.</remarks>
internal static partial class ConfigProviders
{
    private const string Prefix = "config.providers.",
        Package = "org.apache.kafka.common.config.provider.";
    private static readonly string[] Known = ["EnvVarConfigProvider", "FileConfigProvider", "DirectoryConfigProvider"];

    /// <summary>Replaces the placeholders in all values.</summary>
    public static void Resolve(Dictionary<string, string> given, IConfigSources sources, Complaints complaints)
    {
        Dictionary<string, IConfigProvider?> providers = Create(given, sources, complaints);
        foreach ((string name, string text) in given.OrderBy(static pair => pair.Key, StringComparer.Ordinal).ToArray())
        {
            if (name.StartsWith(Prefix, StringComparison.Ordinal) || !text.Contains("${", StringComparison.Ordinal))
                continue;
            given[name] = Placeholder().Replace(text, match => Resolve(name, match, providers, complaints));
        }
    }

    private static string Resolve(string name, Match match, Dictionary<string, IConfigProvider?> providers, Complaints complaints)
    {
        string provider = match.Groups["provider"].Value;
        string reason;
        if (!providers.TryGetValue(provider, out IConfigProvider? found))
        {
            reason = $"{NodeKeys.ConfigProviders.Name} has no provider '{provider}'";
        }
        else if (found is null)
        {
            reason = $"provider '{provider}' cannot be used";
        }
        else
        {
            try
            {
                return found.Get(match.Groups["path"].Value, match.Groups["key"].Value);
            }
            catch (UnresolvedException e)
            {
                reason = e.Message;
            }
        }

        complaints.AddUnreadable(ConfigException.Unresolved(name, match.Value, reason));
        return match.Value;
    }

    private static Dictionary<string, IConfigProvider?> Create(
        Dictionary<string, string> given,
        IConfigSources sources,
        Complaints complaints
    )
    {
        var providers = new Dictionary<string, IConfigProvider?>(StringComparer.Ordinal);
        IReadOnlyList<string> names =
            given.TryGetValue(NodeKeys.ConfigProviders.Name, out string? text) && NodeKeys.ConfigProviders.Takes(text)
                ? NodeKeys.ConfigProviders.Parse(text) ?? []
                : [];
        foreach (string name in names)
        {
            string key = $"{Prefix}{name}.class",
                type = given.GetValueOrDefault(key, "").Trim();
            string Parameter(string parameter) => $"{Prefix}{name}.param.{parameter}";
            providers[name] = null;
            try
            {
                providers[name] = (type.StartsWith(Package, StringComparison.Ordinal) ? type[Package.Length..] : "") switch
                {
                    "EnvVarConfigProvider" => new VariableProvider(
                        sources,
                        Pattern(given.GetValueOrDefault(Parameter("allowlist.pattern")))
                    ),
                    "FileConfigProvider" => new FileProvider(
                        sources,
                        new AllowedPaths(sources, given.GetValueOrDefault(Parameter("allowed.paths")))
                    ),
                    "DirectoryConfigProvider" => new DirectoryProvider(
                        sources,
                        new AllowedPaths(sources, given.GetValueOrDefault(Parameter("allowed.paths")))
                    ),
                    _ => throw new ConfigException(
                        key,
                        type,
                        $"the supported providers are {string.Join(", ", Known.Select(static known => Package + known))}"
                    ),
                };
            }
            catch (ConfigException e)
            {
                complaints.Add(e);
            }
            catch (UnresolvedException e)
            {
                complaints.Add(
                    new ConfigException(Parameter("allowed.paths"), given.GetValueOrDefault(Parameter("allowed.paths")), e.Message)
                );
            }
            catch (ArgumentException e)
            {
                complaints.Add(
                    new ConfigException(Parameter("allowlist.pattern"), given.GetValueOrDefault(Parameter("allowlist.pattern")), e.Message)
                );
            }
        }

        return providers;
    }

    private static Regex? Pattern(string? text) =>
        text is null ? null : new Regex($"^(?:{text.Trim()})\\z", RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1));

    [GeneratedRegex(@"\$\{(?<provider>[^}]*?):(?:(?<path>[^}]*?):)?(?<key>[^}]*?)\}", RegexOptions.CultureInvariant)]
    private static partial Regex Placeholder();
}
