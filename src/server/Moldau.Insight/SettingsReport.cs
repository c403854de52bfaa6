namespace Moldau.Insight;

/// <summary>
/// Represents the settings of a node that concern the whole cluster (docs/design/services.md#inherited-settings). Contains no secret.
/// </summary>
public sealed record SettingsReport
{
    /// <summary>The value of a key of which only its presence is reported.</summary>
    public const string Present = "set";

    /// <summary>Gets or sets the keys and values that a new broker inherits.</summary>
    public IReadOnlyDictionary<string, string> Inheritable { get; set; } = new Dictionary<string, string>();

    /// <summary>Gets or sets the values in effect that should be equal on all brokers, by key. A key that is off is left out.</summary>
    public IReadOnlyDictionary<string, string> Compared { get; set; } = new Dictionary<string, string>();
}
