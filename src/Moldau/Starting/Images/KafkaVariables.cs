using System.Text;
using System.Text.RegularExpressions;
using Moldau.Broker;
using Moldau.Configuration;
using Moldau.Hosting.Services;
using Moldau.Metadata.Configuration;
using Moldau.ServiceSupport.Providers;

namespace Moldau.Starting.Images;

/// <summary>
/// Represents the <c>KAFKA_*</c> variables of a container, and the keys that they set. A variable that no rule of an image has taken names
/// a key.
/// </summary>
internal sealed partial class KafkaVariables
{
    /// <summary>Begins the key of a variable with Bitnami's prefix among those for another image.</summary>
    public const string OnlyForBitnami = "cfg.";

    /// <summary>Begins the key of a variable that Bitnami's image does not read, among those for that image.</summary>
    public const string NotForBitnami = "no-cfg.";

    /// <summary>A variable of files for ZooKeeper, whose name looks like one that Kubernetes adds.</summary>
    public const string AdvertisedPort = "KAFKA_ADVERTISED_PORT";

    private const string Prefix = "KAFKA_",
        BitnamiPrefix = "KAFKA_CFG_";

    private readonly SortedDictionary<string, string> variables = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, (string Value, string Origin)> settings = new(StringComparer.Ordinal);
    private readonly bool needsBitnamisPrefix;

    /// <summary>Initializes the variables.</summary>
    /// <exception cref="ConfigException">Two variables contradict each other, or a value cannot be read.</exception>
    public KafkaVariables(IEnumerable<KeyValuePair<string, string>> environment, IConfigSources sources)
    {
        Sources = sources;
        foreach ((string name, string value) in environment)
        {
            if (name.StartsWith(Prefix, StringComparison.Ordinal) && (!ServiceLink().IsMatch(name) || name == AdvertisedPort))
                variables[name] = value;
        }

        needsBitnamisPrefix =
            !RuleOutBitnami
            && (HasBitnamisUsers || variables.Keys.Any(static name => name.StartsWith(BitnamiPrefix, StringComparison.Ordinal)));
        // The names of listeners are needed to read the names of their keys.
        foreach (
            (string name, string value) in variables.OrderBy(static each => each.Key.Contains("_LISTENER_NAME_", StringComparison.Ordinal))
        )
        {
            string key = KeyOf(name),
                text = Unescape(name, value);
            // Testcontainers ends this list with a comma.
            if (key == "advertised.listeners")
                text = text.TrimEnd(',');
            if (text.Length == 0 && key is "listeners" or "advertised.listeners" or "log.dirs" or "zookeeper.connect")
                continue;
            if (settings.TryGetValue(key, out (string Value, string Origin) other) && other.Value != text)
                throw ConfigException.Contradiction(key, [other.Origin, name]);
            settings[key] = (text, name);
        }
    }

    /// <summary>Gets the files and the other variables of the container.</summary>
    public IConfigSources Sources { get; }

    /// <summary>
    /// Gets whether Bitnami's image could not start from the variables, because it reads the controller listeners only with its own prefix.
    /// Those with that prefix are then leftovers, which have had no effect.
    /// </summary>
    public bool RuleOutBitnami =>
        Has("KAFKA_PROCESS_ROLES") && Has("KAFKA_CONTROLLER_LISTENER_NAMES") && !Has("KAFKA_CFG_CONTROLLER_LISTENER_NAMES");

    /// <summary>Gets whether users and passwords are given as for Bitnami's image.</summary>
    public bool HasBitnamisUsers => Has("KAFKA_CLIENT_USERS") && Has("KAFKA_CLIENT_PASSWORDS");

    /// <summary>Gets whether the variables are those of Bitnami's image for a broker with ZooKeeper.</summary>
    public bool HasBitnamisZooKeeper =>
        !Has("KAFKA_PROCESS_ROLES")
        && (Has("KAFKA_CFG_ZOOKEEPER_CONNECT") || (Has("KAFKA_ZOOKEEPER_CONNECT") && Has("KAFKA_CFG_ADVERTISED_LISTENERS")));

    /// <summary>Gets a sentence for each thing that the user should know.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Gets the keys, each with the variable or file that it comes from.</summary>
    public (string Key, string Value, string Origin)[] Settings =>
        [.. settings.Select(static each => (each.Key, each.Value.Value, each.Value.Origin))];

    /// <summary>Gets the security protocol of each listener that the node has or connects to.</summary>
    public IEnumerable<(string Listener, string Protocol)> Listeners =>
        from name in ListOf("listeners")
            .Concat(ListOf("advertised.listeners"))
            .Concat(ListOf("controller.listener.names"))
            .Select(static entry => entry.Split(':')[0].ToUpperInvariant())
            .Distinct()
        let mapped = ListOf("listener.security.protocol.map")
            .LastOrDefault(pair => pair.StartsWith($"{name}:", StringComparison.OrdinalIgnoreCase))
        select (name, mapped?[(name.Length + 1)..].Trim().ToUpperInvariant() ?? name);

    /// <summary>Gets the value of a key; null if it is not set.</summary>
    public string? this[string key] => settings.TryGetValue(key, out (string Value, string Origin) setting) ? setting.Value : null;

    /// <summary>Returns whether a node reads a name.</summary>
    public static bool IsKey(string name) => NodeConfiguration.IsKnown(name, BuiltInServices.Keys);

    /// <summary>Returns whether a variable is set, and not empty.</summary>
    public bool Has(string variable) => variables.GetValueOrDefault(variable) is { Length: > 0 };

    /// <summary>Returns the entries of a key that is a list.</summary>
    public string[] ListOf(string key) =>
        (this[key] ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>
    /// Returns the value of a variable that names no key, or the text of the file in <c>NAME_FILE</c>; null if it is empty.
    /// </summary>
    /// <exception cref="ConfigException">The file does not exist.</exception>
    public string? Take(string variable)
    {
        string file = $"{variable}_FILE";
        settings.Remove(KeyOf(variable));
        settings.Remove(KeyOf(file));
        return Has(file) ? ReadText(variables[file].Trim()) ?? throw Refuse(file, $"the file {variables[file]} does not exist")
            : Has(variable) ? variables[variable].Trim()
            : null;
    }

    /// <summary>Sets a key, unless a variable names it.</summary>
    public void Imply(string key, string? value, string origin)
    {
        if (value is not null)
            settings.TryAdd(key, (value, origin));
    }

    /// <summary>Sets a key.</summary>
    public void Set(string key, string value, string origin) => settings[key] = (value, origin);

    /// <summary>Removes a key.</summary>
    public void Remove(string key) => settings.Remove(key);

    /// <summary>Returns the text of a file without the line breaks at its end; null if it does not exist.</summary>
    public string? ReadText(string path) =>
        Sources.File(path) is { } bytes ? Encoding.UTF8.GetString(bytes).Trim('\uFEFF', '\r', '\n') : null;

    /// <summary>Returns the exception for a variable that cannot take effect.</summary>
    public static ConfigException Refuse(string variable, string reason) => ConfigException.Secret(variable, reason);

    // The images write each value into a properties file, whose escapes and continued lines therefore apply.
    private static string Unescape(string variable, string value)
    {
        try
        {
            return PropertiesText.Parse($"key={BareLineBreak().Replace(value.Trim(), @"\n")}")[0].Value;
        }
        catch (FormatException malformed)
        {
            throw Refuse(variable, malformed.Message);
        }
    }

    // Kubernetes adds these for each service of the namespace, such as KAFKA_PORT=tcp://10.0.0.1:9092 for one named "kafka".
    [GeneratedRegex(@"_(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT(_\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?)?)$")]
    private static partial Regex ServiceLink();

    [GeneratedRegex(@"(?<![\\\r])\r?\n")]
    private static partial Regex BareLineBreak();

    private string KeyOf(string variable)
    {
        string prefix = variable.StartsWith(BitnamiPrefix, StringComparison.Ordinal) && !RuleOutBitnami ? BitnamiPrefix : Prefix;
        string key = variable[prefix.Length..]
            .ToLowerInvariant()
            .Replace('_', '.')
            .Replace("...", "-", StringComparison.Ordinal)
            .Replace("..", "_", StringComparison.Ordinal);
        // Bitnami's variables have single underscores in SASL_SSL too.
        string? listener = Listeners
            .Select(static each => ListenerPrefix.Start + each.Listener.ToLowerInvariant())
            .Where(start => key.StartsWith($"{start.Replace('_', '.')}.", StringComparison.Ordinal))
            .MaxBy(static start => start.Length);
        key = listener is null ? key : listener + key[listener.Length..];
        return needsBitnamisPrefix && prefix == Prefix && IsKey(key) && BitnamiRules.NeedsPrefix(key) ? NotForBitnami + key : key;
    }
}
