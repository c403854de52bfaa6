namespace Moldau.Connect.Configuration;

/// <summary>Represents a configuration that a <see cref="ConfigDef"/> has parsed. The worker has resolved its config providers.</summary>
/// <remarks>A getter throws <see cref="ConfigException"/> if its key has neither a value nor a default.</remarks>
public sealed class ConnectConfig
{
    private readonly Dictionary<string, object?> values;

    internal ConnectConfig(IReadOnlyDictionary<string, string> originals, Dictionary<string, object?> values)
    {
        Originals = originals;
        this.values = values;
    }

    /// <summary>Gets all keys and values as they were given, also those that are not declared. They include secrets.</summary>
    public IReadOnlyDictionary<string, string> Originals { get; }

    /// <summary>Returns the entries whose keys begin with a prefix, without the prefix.</summary>
    public static IReadOnlyDictionary<string, string> WithPrefix(IReadOnlyDictionary<string, string> config, string prefix) =>
        config
            .Where(entry => entry.Key.Length > prefix.Length && entry.Key.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionary(entry => entry.Key[prefix.Length..], static entry => entry.Value);

    /// <summary>Returns the entries of <see cref="Originals"/> whose keys begin with a prefix, without the prefix.</summary>
    public IReadOnlyDictionary<string, string> WithPrefix(string prefix) => WithPrefix(Originals, prefix);

    /// <summary>Returns whether the configuration sets a key, as opposed to leaving it at its default.</summary>
    public bool IsSet(string key) => Originals.ContainsKey(key);

    /// <summary>Returns the value of a string, class or password.</summary>
    public string GetString(string key) => Get<string>(key);

    /// <summary>Returns the value of a string, class or password, or null if it has none.</summary>
    public string? GetStringOrNull(string key) => (string?)Declared(key);

    /// <summary>Returns the value of a boolean.</summary>
    public bool GetBoolean(string key) => Get<bool>(key);

    /// <summary>Returns the value of an integer of 32 bits.</summary>
    public int GetInt(string key) => Get<int>(key);

    /// <summary>Returns the value of an integer of 64 bits.</summary>
    public long GetLong(string key) => Get<long>(key);

    /// <summary>Returns the value of a floating-point number.</summary>
    public double GetDouble(string key) => Get<double>(key);

    /// <summary>Returns the elements of a list, and none if it has no value.</summary>
    public IReadOnlyList<string> GetList(string key) => (IReadOnlyList<string>?)Declared(key) ?? [];

    private T Get<T>(string key) => (T)(Declared(key) ?? throw new ConfigException(key, "needs a value"));

    private object? Declared(string key) =>
        values.TryGetValue(key, out object? value) ? value : throw new ArgumentException($"The ConfigDef has no key '{key}'.", nameof(key));
}
