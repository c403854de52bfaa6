using Moldau.Connect.Configuration;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>Represents which properties of its clients a connector may override (KIP-458). Immutable.</summary>
internal sealed class OverridePolicy(ConnectConfig worker)
{
    public const string Key = "connector.client.config.override.policy";
    public const string AllowlistKey = "connector.client.config.override.allowlist";

    private const string Package = "org.apache.kafka.connect.connector.policy.";
    private const string Suffix = "ConnectorClientConfigOverridePolicy";

    private readonly Kind kind = Find(worker.GetString(Key))!.Value;
    private readonly IReadOnlyList<string> allowlist = worker.GetList(AllowlistKey);

    private enum Kind
    {
        All,
        None,
        Principal,
        Allowlist,
    }

    /// <summary>Returns what is wrong with the value of <see cref="Key"/>, or null.</summary>
    public static string? Check(object name) => Find((string)name) is null ? "must be All, None, Principal or Allowlist" : null;

    public bool Allows(string property) =>
        kind switch
        {
            Kind.All => true,
            Kind.Principal => property is "security.protocol" or "sasl.jaas.config" or "sasl.mechanism",
            Kind.Allowlist => allowlist.Contains(property),
            _ => false,
        };

    public override string ToString() => $"{Key}={kind}";

    private static Kind? Find(string name)
    {
        foreach (Kind each in Enum.GetValues<Kind>())
        {
            string className = $"{each}{Suffix}";
            if (name.Equals($"{each}", StringComparison.OrdinalIgnoreCase) || name == className || name == Package + className)
                return each;
        }

        return null;
    }
}
