namespace Moldau.Configuration;

/// <summary>The exception that is thrown for an invalid configuration. The message names the key, the value and the reason.</summary>
public sealed class ConfigException : Exception
{
    /// <summary>Initializes the exception for an invalid value.</summary>
    public ConfigException(string key, string? value, string reason)
        : base($"Invalid value {value ?? "null"} for configuration {key}: {reason}")
    {
        Key = key;
        Reason = reason;
    }

    private ConfigException(string key, string message)
        : base(message)
    {
        Key = key;
        Reason = message;
    }

    /// <summary>Gets the key.</summary>
    public string Key { get; }

    /// <summary>Gets why the value is invalid.</summary>
    public string Reason { get; }

    /// <summary>Returns this exception with a further line.</summary>
    public ConfigException WithNote(string note) => new(Key, $"{Message}\n  {note}");

    /// <summary>Returns the exception for a required key that is missing.</summary>
    public static ConfigException Missing(string key, string why) => new(key, $"Missing configuration {key}: {why}");

    /// <summary>Returns the exception for an invalid value that is not shown, because it may hold a secret.</summary>
    public static ConfigException Secret(string key, string why) => new(key, $"Invalid configuration {key}: {why}");

    /// <summary>Returns the exception for an unknown key.</summary>
    /// <param name="key">The name.</param>
    /// <param name="nearest">The key that was probably meant; null if there is no similar one.</param>
    public static ConfigException Unknown(string key, string? nearest) =>
        new(key, nearest is null ? $"Unknown configuration {key}" : $"Unknown configuration {key}: did you mean {nearest}?");

    /// <summary>Returns the exception for different values of a key whose name is written in several ways.</summary>
    public static ConfigException Contradiction(string key, IEnumerable<string> spellings) =>
        new(key, $"Different values for one configuration: {string.Join(" and ", spellings)}");

    /// <summary>Combines several exceptions into one with a line for each; returns a single one unchanged.</summary>
    public static ConfigException Together(IReadOnlyList<ConfigException> errors) =>
        errors.Count == 1
            ? errors[0]
            : new(
                errors[0].Key,
                $"{errors.Count} settings are wrong:{string.Concat(errors.Select(static error => $"\n  {error.Message}"))}"
            );

    /// <summary>Returns the exception for a placeholder that cannot be resolved.</summary>
    /// <param name="key">The key whose value contains the placeholder.</param>
    /// <param name="placeholder">The placeholder, as <c>${provider:path:key}</c>.</param>
    /// <param name="reason">Why the placeholder cannot be resolved.</param>
    public static ConfigException Unresolved(string key, string placeholder, string reason) =>
        new(key, $"Unresolved {placeholder} in configuration {key}: {reason}");

    /// <summary>Returns the exception for a configuration file that cannot be parsed.</summary>
    /// <param name="reason">What is wrong, and in which line.</param>
    public static ConfigException Malformed(string reason) => new("", $"The configuration file cannot be read: {reason}");
}
