using System.Text.RegularExpressions;
using Moldau.Configuration;
using Moldau.Encodings;

namespace Moldau.ServiceSupport.Providers;

/// <summary>
/// Replaces placeholders of the form <c>${provider:path:key}</c> in configuration values (KIP-297, KIP-421). <c>config.providers</c> lists
/// the providers; <c>config.providers.NAME.class</c> selects the implementation by the name of Kafka's class.
/// </summary>
/// <remarks>An unresolved placeholder is an error. Kafka uses it literally, for example as the name of a log directory.</remarks>
internal static partial class ConfigProviders
{
    private const string Key = "config.providers",
        Prefix = Key + ".",
        Package = "org.apache.kafka.common.config.provider.";
    private static readonly string[] Known = ["EnvVarConfigProvider", "FileConfigProvider", "DirectoryConfigProvider"];

    /// <summary>Returns the value for <c>${provider:path:key}</c>.</summary>
    /// <exception cref="UnresolvedException">There is no such value. The message says why.</exception>
    private delegate string Provider(string path, string key);

    /// <summary>Replaces the placeholders in all values.</summary>
    public static void Resolve(Dictionary<string, string> given, IConfigSources sources, Complaints complaints) =>
        Resolve(given, Create(given, sources, complaints, needsAllowedPaths: false), complaints);

    /// <summary>Replaces the placeholders in values that others have sent. File providers read nothing without <c>allowed.paths</c>.</summary>
    /// <param name="sent">The values.</param>
    /// <param name="own">The configuration that declares the providers.</param>
    /// <param name="sources">The variables and files.</param>
    /// <param name="complaints">Gets the errors.</param>
    public static void ResolveSent(
        Dictionary<string, string> sent,
        IReadOnlyDictionary<string, string> own,
        IConfigSources sources,
        Complaints complaints
    ) => Resolve(sent, Create(own, sources, complaints, needsAllowedPaths: true), complaints);

    private static void Resolve(Dictionary<string, string> given, Dictionary<string, Provider?> providers, Complaints complaints)
    {
        foreach ((string name, string text) in given.OrderBy(static pair => pair.Key, StringComparer.Ordinal).ToArray())
        {
            if (name.StartsWith(Prefix, StringComparison.Ordinal) || !text.Contains("${", StringComparison.Ordinal))
                continue;
            given[name] = Placeholder().Replace(text, match => Resolve(name, match, providers, complaints));
        }
    }

    private static string Resolve(string name, Match match, Dictionary<string, Provider?> providers, Complaints complaints)
    {
        string provider = match.Groups["provider"].Value;
        try
        {
            if (!providers.TryGetValue(provider, out Provider? found))
                throw new UnresolvedException($"{Key} has no provider '{provider}'");
            if (found is null)
                throw new UnresolvedException($"provider '{provider}' cannot be used");
            return found(match.Groups["path"].Value, match.Groups["key"].Value);
        }
        catch (UnresolvedException e)
        {
            complaints.AddUnreadable(ConfigException.Unresolved(name, match.Value, e.Message));
            return match.Value;
        }
    }

    private static Dictionary<string, Provider?> Create(
        IReadOnlyDictionary<string, string> given,
        IConfigSources sources,
        Complaints complaints,
        bool needsAllowedPaths
    )
    {
        var providers = new Dictionary<string, Provider?>(StringComparer.Ordinal);
        string[] names = given
            .GetValueOrDefault(Key, "")
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        foreach (string name in names)
        {
            string key = $"{Prefix}{name}.class",
                type = given.GetValueOrDefault(key, "").Trim();
            string pathsKey = $"{Prefix}{name}.param.allowed.paths",
                patternKey = $"{Prefix}{name}.param.allowlist.pattern";
            providers[name] = null;
            try
            {
                providers[name] = (type.StartsWith(Package, StringComparison.Ordinal) ? type[Package.Length..] : "") switch
                {
                    "EnvVarConfigProvider" => Variables(sources, Pattern(given.GetValueOrDefault(patternKey))),
                    "FileConfigProvider" => Properties(new AllowedPaths(sources, given.GetValueOrDefault(pathsKey), needsAllowedPaths)),
                    "DirectoryConfigProvider" => Files(new AllowedPaths(sources, given.GetValueOrDefault(pathsKey), needsAllowedPaths)),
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
                complaints.Add(new ConfigException(pathsKey, given.GetValueOrDefault(pathsKey), e.Message));
            }
            catch (ArgumentException e)
            {
                complaints.Add(new ConfigException(patternKey, given.GetValueOrDefault(patternKey), e.Message));
            }
        }

        return providers;
    }

    // ${env:NAME}. The pattern must match the entire name.
    private static Provider Variables(IConfigSources sources, Regex? allowed) =>
        (path, key) =>
            path.Length > 0 ? throw new UnresolvedException($"an environment variable has no path, but '{path}' is given")
            : allowed?.IsMatch(key) == false
                ? throw new UnresolvedException($"allowlist.pattern does not allow the environment variable {key}")
            : sources.Variable(key) ?? throw new UnresolvedException($"the environment variable {key} is not set");

    // ${file:/path/to/secrets.properties:key}
    private static Provider Properties(AllowedPaths allowed) =>
        (path, key) =>
        {
            byte[] file = allowed.Read(path);
            try
            {
                foreach ((string name, string value) in PropertiesText.Parse(UnicodeText.Decode(file)))
                {
                    if (name == key)
                        return value;
                }
            }
            catch (FormatException e)
            {
                throw new UnresolvedException($"{path} is not a valid properties file: {e.Message}");
            }

            throw new UnresolvedException($"{path} has no key {key}");
        };

    // ${dir:/run/secrets:password}. Container platforms mount secrets this way.
    private static Provider Files(AllowedPaths allowed) =>
        (path, key) =>
            path.Length == 0 || key.Length == 0 || Path.GetFileName(key) != key
                ? throw new UnresolvedException("a directory and the name of a file in it are required")
                : TextOf(allowed, Path.Join(path, key));

    private static string TextOf(AllowedPaths allowed, string path)
    {
        string text = UnicodeText.Decode(allowed.Read(path));
        return UnicodeText.FindProblem(text) is { } problem ? throw new UnresolvedException($"{path}, {problem}") : text;
    }

    private static Regex? Pattern(string? text) =>
        text is null ? null : new Regex($"^(?:{text.Trim()})\\z", RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1));

    [GeneratedRegex(@"\$\{(?<provider>[^}]*?):(?:(?<path>[^}]*?):)?(?<key>[^}]*?)\}", RegexOptions.CultureInvariant)]
    private static partial Regex Placeholder();
}

/// <summary>The exception that is thrown when a placeholder cannot be resolved.</summary>
internal sealed class UnresolvedException(string reason) : Exception(reason);
