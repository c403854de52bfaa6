namespace Moldau.Metadata.Configuration;

/// <summary>Specifies the type of a configuration value. The numbers are those of DescribeConfigs (KIP-569).</summary>
public enum ConfigType : sbyte
{
    /// <summary>The key is unknown.</summary>
    Unknown = 0,
    Boolean = 1,
    String = 2,
    Int = 3,
    Short = 4,
    Long = 5,
    Double = 6,
    List = 7,
    Class = 8,
    Password = 9,
}

/// <summary>Specifies how a broker key can be changed while the node runs (KIP-226).</summary>
public enum UpdateMode
{
    /// <summary>Only in the file, with a restart.</summary>
    ReadOnly,

    /// <summary>Dynamically, for one broker.</summary>
    PerBroker,

    /// <summary>Dynamically, for one broker or for all.</summary>
    ClusterWide,
}

/// <summary>Specifies whether a key has an effect in Moldau.</summary>
public enum KeyEffect
{
    /// <summary>The key has its effect.</summary>
    InForce,

    /// <summary>The feature of the key is missing. The key is accepted with a warning.</summary>
    NotYet,

    /// <summary>Moldau does not need the key. It is accepted with a warning.</summary>
    None,
}

/// <summary>Specifies the importance of a key in Kafka's documentation.</summary>
public enum Importance
{
    High,
    Medium,
    Low,
}

/// <summary>Specifies the source of a value. The numbers are those of DescribeConfigs.</summary>
public enum ConfigSource : sbyte
{
    /// <summary>Set on the topic.</summary>
    Topic = 1,

    /// <summary>Set dynamically on the broker.</summary>
    Broker = 2,

    /// <summary>Set dynamically for all brokers.</summary>
    ClusterDefault = 3,

    /// <summary>In the node's configuration file or on its command line.</summary>
    File = 4,

    /// <summary>The default of the key.</summary>
    Default = 5,

    /// <summary>The level of a logger.</summary>
    BrokerLogger = 6,

    /// <summary>Set on the client metrics subscription.</summary>
    ClientMetrics = 7,

    /// <summary>Set on the group.</summary>
    Group = 8,
}
