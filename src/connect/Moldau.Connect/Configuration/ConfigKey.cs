using System.Globalization;

namespace Moldau.Connect.Configuration;

/// <summary>The types of configuration values. Each names the .NET type that a check receives.</summary>
public enum ConfigType
{
    /// <summary>A <see cref="bool"/>, in any letter case.</summary>
    Boolean,

    /// <summary>A <see cref="string"/>, without blanks at its ends.</summary>
    String,

    /// <summary>An <see cref="int"/>.</summary>
    Int,

    /// <summary>A <see cref="long"/>.</summary>
    Long,

    /// <summary>A <see cref="double"/>.</summary>
    Double,

    /// <summary>An <c>IReadOnlyList&lt;string&gt;</c>, written with commas.</summary>
    List,

    /// <summary>A <see cref="string"/> that names a class.</summary>
    Class,

    /// <summary>A <see cref="string"/> that logs, messages and the console never show.</summary>
    Password,
}

/// <summary>Whether a key has an effect.</summary>
public enum KeySupport
{
    /// <summary>The key is implemented.</summary>
    Implemented,

    /// <summary>The key is not implemented, and no value of it would change the records. Setting it gives a warning.</summary>
    Ignored,

    /// <summary>The key is not implemented, and would change the records. Any value but its default is refused.</summary>
    Unsupported,
}

/// <summary>Represents one key of a <see cref="ConfigDef"/>.</summary>
/// <param name="Name">The name.</param>
/// <param name="Type">The type.</param>
/// <param name="Documentation">What the key does. For a key that is not implemented: why not, or what to use instead.</param>
public sealed record ConfigKey(string Name, ConfigType Type, string Documentation)
{
    /// <summary>Gets the text of the default, or null if there is none.</summary>
    public string? Default { get; init; }

    /// <summary>Gets whether the key has to be set.</summary>
    public bool IsRequired { get; init; }

    /// <summary>Gets whether the key has an effect.</summary>
    public KeySupport Support { get; init; }

    /// <summary>Gets the allowed values, or none if all are allowed. They are accepted in any letter case, and read as they are spelled here.</summary>
    public IReadOnlyList<string> Choices { get; init; } = [];

    /// <summary>Gets a function that takes a parsed value, and returns what is wrong with it, or null.</summary>
    public Func<object, string?>? Check { get; init; }

    internal static string[] SplitList(string text) =>
        text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the parsed value of a text, or of the default if the text is null.</summary>
    internal object? Parse(string? text)
    {
        if (Support != KeySupport.Implemented)
        {
            bool isDefault = string.IsNullOrWhiteSpace(text) || text.Trim().Equals(Default, StringComparison.OrdinalIgnoreCase);
            if (Support == KeySupport.Ignored || isDefault)
                return null;
            throw Invalid($"{(Default is null ? "this key is not" : $"only '{Default}' is")} supported. {Documentation}");
        }
        if (IsRequired && string.IsNullOrWhiteSpace(text))
            throw Invalid($"Missing required configuration \"{Name}\" which has no default value.");
        if ((text ?? Default) is not { } given)
            return null;
        object value = Convert(given.Trim());
        return Check?.Invoke(value) is { } problem ? throw Invalid(problem) : value;
    }

    private object Convert(string text) =>
        Type switch
        {
            ConfigType.Boolean => bool.TryParse(text, out bool flag) ? flag : throw Invalid($"'{text}' is neither true nor false"),
            ConfigType.Int => int.TryParse(text, CultureInfo.InvariantCulture, out int number)
                ? number
                : throw Invalid($"'{text}' is not an integer of 32 bits"),
            ConfigType.Long => long.TryParse(text, CultureInfo.InvariantCulture, out long number)
                ? number
                : throw Invalid($"'{text}' is not an integer of 64 bits"),
            ConfigType.Double => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number)
                ? number
                : throw Invalid($"'{text}' is not a number"),
            ConfigType.List => Array.ConvertAll(SplitList(text), Choose),
            _ => Choose(text),
        };

    private string Choose(string text) =>
        Choices.Count == 0
            ? text
            : Choices.FirstOrDefault(choice => choice.Equals(text, StringComparison.OrdinalIgnoreCase))
                ?? throw Invalid($"'{text}' is not one of {string.Join(", ", Choices)}");

    private ConfigException Invalid(string problem) => new(Name, problem);
}
