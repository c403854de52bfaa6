using System.Globalization;
using Moldau.Configuration;

namespace Moldau.Metadata.Configuration;

/// <summary>
/// Represents a configuration key. The node's options, validation, DescribeConfigs responses and the documentation are all derived from its
/// declaration. Immutable.
/// </summary>
public abstract class ConfigKey
{
    private protected ConfigKey(string name, ConfigType type, KeyTraits traits)
    {
        Name = name;
        Type = type;
        Traits = traits;
    }

    /// <summary>Gets the name, as in Kafka. Names that Kafka does not have begin with <c>moldau.</c>.</summary>
    public string Name { get; }

    /// <summary>Gets the type of the value.</summary>
    public ConfigType Type { get; }

    /// <summary>Gets the meaning of the key, with the unit of its value.</summary>
    public string Documentation => Traits.Documentation;

    /// <summary>Gets the importance according to Kafka.</summary>
    public Importance Importance => Traits.Importance;

    /// <summary>Gets how the value can be changed while the node runs. Only meaningful for broker keys.</summary>
    public UpdateMode UpdateMode => Traits.UpdateMode;

    /// <summary>Gets whether the key is left out of Kafka's documentation.</summary>
    public bool IsInternal => Traits.IsInternal;

    /// <summary>Gets whether responses list the key only if it is set, so that tools which copy all keys to Apache Kafka keep working.</summary>
    public bool IsListedOnlyIfSet => Traits.IsInternal || Traits.IsExtension;

    /// <summary>Gets whether the key has no default and must be set.</summary>
    public bool IsRequired => Traits.IsRequired;

    /// <summary>Gets whether the key has an effect in Moldau.</summary>
    public KeyEffect Effect => Traits.Effect;

    /// <summary>Gets the broker keys from which a topic or group key takes its value when it is not set, in order of precedence.</summary>
    public IReadOnlyList<string> BrokerKeys => Traits.BrokerKeys;

    /// <summary>Gets whether the value is a secret, which is never shown.</summary>
    public bool IsSensitive => Type == ConfigType.Password;

    /// <summary>Gets the default in text form; null if there is none.</summary>
    public abstract string? DefaultText { get; }

    /// <summary>Gets the allowed values as Kafka prints them; null if every value of the type is allowed.</summary>
    public abstract string? ValidText { get; }

    private protected KeyTraits Traits { get; }

    /// <summary>Throws if a value in text form is invalid.</summary>
    /// <exception cref="ConfigException">The value is invalid.</exception>
    public abstract void Check(string text);

    /// <summary>Returns whether a value in text form is valid.</summary>
    public bool Takes(string text) => Objection(text) is null;

    /// <summary>Returns why a value in text form is invalid; null if it is valid.</summary>
    public string? Objection(string text)
    {
        try
        {
            Check(text);
            return null;
        }
        catch (ConfigException e)
        {
            return e.Reason;
        }
    }

    /// <summary>
    /// Returns a value in its canonical text form: trimmed, without duplicate list entries, and with numbers as Java prints them.
    /// </summary>
    public string Normalize(string text) =>
        Type switch
        {
            ConfigType.Boolean => ConfigText.Trim(text).ToLowerInvariant(),
            ConfigType.List => string.Join(
                ',',
                RemovesDuplicates ? ConfigText.List(text).Distinct(StringComparer.Ordinal) : ConfigText.List(text)
            ),
            ConfigType.Double => ConfigText.TryDouble(text, out double number) ? ConfigText.JavaDouble(number) : ConfigText.Trim(text),
            ConfigType.Int or ConfigType.Short or ConfigType.Long => ConfigText.TryWhole(text, out long number)
                ? number.ToString(CultureInfo.InvariantCulture)
                : ConfigText.Trim(text),
            _ => ConfigText.Trim(text),
        };

    /// <summary>Gets whether duplicate entries of a list are removed.</summary>
    private protected abstract bool RemovesDuplicates { get; }

    internal abstract object? ParseObject(string text);
}

/// <summary>Represents a configuration key with a value of type <typeparamref name="T"/>.</summary>
public sealed class ConfigKey<T> : ConfigKey
{
    private readonly Func<string, string, T> parse;
    private readonly ConfigRule? rule;

    internal ConfigKey(
        string name,
        ConfigType type,
        T defaultValue,
        string? defaultText,
        Func<string, string, T> parse,
        ConfigRule? rule,
        KeyTraits traits
    )
        : base(name, type, traits)
    {
        Default = defaultValue;
        DefaultText = defaultText;
        this.parse = parse;
        this.rule = rule;
    }

    /// <summary>Gets the value if none is set.</summary>
    public T Default { get; }

    /// <inheritdoc/>
    public override string? DefaultText { get; }

    /// <inheritdoc/>
    public override string? ValidText => rule?.Text;

    private protected override bool RemovesDuplicates => rule is { IsOfDistinctEntries: true };

    /// <summary>Parses a value in text form.</summary>
    /// <exception cref="ConfigException">The value is invalid.</exception>
    public T Parse(string text)
    {
        T value = parse(Name, Normalize(text));
        if (rule?.Objection(value) is { } reason)
            throw new ConfigException(Name, IsSensitive ? "[hidden]" : text, reason);
        return value;
    }

    /// <inheritdoc/>
    public override void Check(string text) => Parse(text);

    internal override object? ParseObject(string text) => Parse(text);
}

/// <summary>The properties of a key beyond its name, type and values.</summary>
public sealed record KeyTraits(
    string Documentation,
    Importance Importance,
    UpdateMode UpdateMode,
    bool IsInternal,
    bool IsRequired,
    KeyEffect Effect,
    IReadOnlyList<string> BrokerKeys
)
{
    /// <summary>Gets whether Apache Kafka lacks the key.</summary>
    public bool IsExtension { get; init; }
}
