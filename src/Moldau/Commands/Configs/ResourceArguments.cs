using System.CommandLine;
using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Operations;

namespace Moldau.Commands.Configs;

/// <summary>The arguments that select a configuration resource: its kind, and its name unless the kind is <c>cluster</c>.</summary>
internal static class ResourceArguments
{
    public static readonly Argument<string> Kind = NewKind();

    public static readonly Option<string?> Name = new("--name", "-n")
    {
        Description = "The topic, broker id, group or client metrics subscription. Not used with 'cluster'.",
        HelpName = "NAME",
    };

    /// <summary>Returns the selected resource.</summary>
    /// <exception cref="UsageException">The name is missing, invalid or not allowed.</exception>
    public static ConfigResource Of(ParseResult parsed)
    {
        string kind = parsed.GetValue(Kind)!;
        string? name = parsed.GetValue(Name);
        if (kind == "cluster")
            return name is null
                ? new ConfigResource(ConfigResourceType.Broker, "")
                : throw new UsageException("--name cannot be used with 'cluster'");
        if (string.IsNullOrEmpty(name))
            throw new UsageException($"--name is required for a {kind}");
        if (kind is "broker" or "broker-logger" && !int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            throw new UsageException($"--name {name}: expected a broker id");
        return new ConfigResource(TypeOf(kind), name);
    }

    public static ConfigResourceType TypeOf(string kind) =>
        kind switch
        {
            "topic" => ConfigResourceType.Topic,
            "broker" => ConfigResourceType.Broker,
            "broker-logger" => ConfigResourceType.BrokerLogger,
            "group" => ConfigResourceType.Group,
            _ => ConfigResourceType.ClientMetrics,
        };

    public static string NameOf(ConfigResourceType type) =>
        type switch
        {
            ConfigResourceType.Topic => "topic",
            ConfigResourceType.Broker => "broker",
            ConfigResourceType.BrokerLogger => "broker-logger",
            ConfigResourceType.Group => "group",
            _ => "client-metrics",
        };

    private static Argument<string> NewKind()
    {
        var kind = new Argument<string>("KIND")
        {
            Description = "The kind of resource. 'cluster' is the default configuration of all brokers.",
        };
        kind.AcceptOnlyFromAmong("topic", "broker", "cluster", "group", "client-metrics", "broker-logger");
        return kind;
    }
}
