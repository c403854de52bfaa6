using System.Globalization;

namespace Moldau.Metadata.Configuration.Rules;

/// <summary>
/// Checks group settings against the limits of the broker, which follow from the names of the keys:
/// <c>group.consumer.session.timeout.ms</c> must be between <c>group.consumer.min.session.timeout.ms</c> and
/// <c>group.consumer.max.session.timeout.ms</c>.
/// </summary>
internal static class GroupBounds
{
    private static readonly string[] Kinds = ["consumer", "share", "streams"];

    /// <summary>Returns why a value is outside the limits; null if it is within them.</summary>
    /// <param name="name">The key of the value, for the message.</param>
    /// <param name="brokerKey">The broker key whose limits apply.</param>
    /// <param name="text">The value.</param>
    /// <param name="node">The node's configuration.</param>
    public static string? Objection(string name, string brokerKey, string? text, ConfigValues node)
    {
        if (text is null || !ConfigText.TryWhole(text, out long value))
            return null;
        if (Bound(brokerKey, "min", node) is { } min && value < min.Value)
            return $"{name} must be greater than or equal to {min.Name}, which is {min.Value}";
        if (Bound(brokerKey, "max", node) is { } max && value > max.Value)
            return $"{name} must be less than or equal to {max.Name}, which is {max.Value}";
        return null;
    }

    /// <summary>Returns why a session timeout is not greater than its heartbeat interval; null if all are.</summary>
    /// <param name="values">The configuration of a node or group.</param>
    /// <param name="prefix">The prefix of the keys: <c>group.</c> for a node, empty for a group.</param>
    public static string? HeartbeatObjection(ConfigValues values, string prefix)
    {
        foreach (string kind in Kinds)
        {
            string heartbeat = $"{prefix}{kind}.heartbeat.interval.ms",
                session = $"{prefix}{kind}.session.timeout.ms";
            if (Number(values, session) <= Number(values, heartbeat))
                return $"{session} must be greater than {heartbeat}";
        }

        return null;
    }

    private static (string Name, long Value)? Bound(string brokerKey, string which, ConfigValues node)
    {
        foreach (string kind in Kinds)
        {
            string prefix = $"group.{kind}.";
            if (!brokerKey.StartsWith(prefix, StringComparison.Ordinal))
                continue;
            string rest = brokerKey[prefix.Length..];
            string name = $"{prefix}{which}.{(rest.StartsWith("num.", StringComparison.Ordinal) ? rest[4..] : rest)}";
            return node.Catalog.TryGet(name, out _) ? (name, Number(node, name)!.Value) : null;
        }

        return null;
    }

    private static long? Number(ConfigValues values, string name) =>
        values.Catalog.TryGet(name, out ConfigKey? key)
        && long.TryParse(values.Text(key), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
            ? number
            : null;
}
