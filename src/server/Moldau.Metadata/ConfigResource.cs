using System.Buffers;
using System.Globalization;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata;

/// <summary>Specifies the type of a resource that has a configuration. The numbers are those of the protocol.</summary>
public enum ConfigResourceType : sbyte
{
    Unknown = 0,
    Topic = 2,
    Broker = 4,
    BrokerLogger = 8,
    ClientMetrics = 16,
    Group = 32,
}

/// <summary>Represents a resource that has a configuration. The broker with the empty name stands for all brokers.</summary>
public readonly record struct ConfigResource(ConfigResourceType Type, string Name) : IComparable<ConfigResource>
{
    /// <summary>The resource for the defaults of all brokers.</summary>
    public static readonly ConfigResource ClusterDefault = new(ConfigResourceType.Broker, "");

    /// <summary>Returns the resource for a topic.</summary>
    public static ConfigResource Topic(string name) => new(ConfigResourceType.Topic, name);

    /// <summary>Returns the resource for a group.</summary>
    public static ConfigResource Group(string id) => new(ConfigResourceType.Group, id);

    private static readonly SearchValues<char> InIds = SearchValues.Create("+-0123456789");

    /// <summary>Returns the resource for a single broker.</summary>
    public static ConfigResource Broker(int id) => new(ConfigResourceType.Broker, id.ToString());

    /// <summary>
    /// Parses the node id in the name of a resource as Java does. Other characters that .NET ignores, such as a NUL at the end, must not
    /// get into the metadata log: every Apache Kafka controller that replays such a name ends.
    /// </summary>
    public static bool TryParseId(string name, out int id)
    {
        id = 0;
        return name.AsSpan().IndexOfAnyExcept(InIds) < 0
            && int.TryParse(name, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out id);
    }

    /// <summary>Returns the record that sets a config of the resource, or deletes it if the value is null.</summary>
    public MetadataRecord RecordOf(string name, string? value) =>
        new(
            new ConfigRecord
            {
                ResourceType = (sbyte)Type,
                ResourceName = Name,
                Name = name,
                Value = value,
            },
            0
        );

    public int CompareTo(ConfigResource other)
    {
        int byType = Type.CompareTo(other.Type);
        return byType != 0 ? byType : string.CompareOrdinal(Name, other.Name);
    }
}
