namespace Moldau.Connect.Hosting;

/// <summary>Defines the bounds of a worker.</summary>
internal static class Limits
{
    /// <summary>Maximum size of a request's body. A configuration has to fit into one record.</summary>
    public const int BodyBytes = 512 * 1024;

    /// <summary>Maximum of <c>tasks.max</c>. Each task has a record in the config topic, and its own connections.</summary>
    public const int Tasks = 1000;

    /// <summary>Maximum length of a connector's name, which becomes part of keys, client ids and the name of a group.</summary>
    public const int NameLength = 249;

    /// <summary>Maximum length of the cause in a status or a dead letter.</summary>
    public const int TraceLength = 16 * 1024;

    /// <summary>Maximum number of gauges of a task, of warnings in a response, and of loggers with a level of their own.</summary>
    public const int Names = 100;

    /// <summary>Maximum number of tables in the status of a task.</summary>
    public const int Tables = 500;

    /// <summary>Maximum length of their JSON. A status has to fit into one record.</summary>
    public const int TablesLength = 256 * 1024;

    /// <summary>How long the reader of an internal topic waits for the next record.</summary>
    public static readonly TimeSpan ReadTime = TimeSpan.FromSeconds(30);

    /// <summary>How long a request may wait for the cluster, a plug-in or another worker, as in Kafka.</summary>
    public static readonly TimeSpan RequestTime = TimeSpan.FromSeconds(90);
}
