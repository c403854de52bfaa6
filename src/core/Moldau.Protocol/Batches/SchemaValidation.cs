namespace Moldau.Protocol.Batches;

/// <summary>Specifies under which subject the schema of a key or value must be registered.</summary>
public enum SubjectStrategy
{
    /// <summary><c>TOPIC-key</c> or <c>TOPIC-value</c>.</summary>
    Topic,

    /// <summary>The full name of the record's type.</summary>
    Record,

    /// <summary>The topic, a hyphen, and the full name of the record's type.</summary>
    TopicRecord,
}

/// <summary>Specifies how much of a key or value is checked.</summary>
public enum SchemaDepth
{
    /// <summary>Only the id of its schema.</summary>
    Id,

    /// <summary>The id, and the content against that schema.</summary>
    Content,

    /// <summary>As <see cref="Content"/>. A value without an id is JSON, and is checked against the latest schema of its subject.</summary>
    Json,
}

/// <summary>Represents what a topic demands of the schemas of its records.</summary>
/// <param name="Keys">The subjects of keys; null if keys are not checked.</param>
/// <param name="Values">The subjects of values; null if values are not checked.</param>
/// <param name="Depth">How much is checked.</param>
public sealed record SchemaValidation(SubjectStrategy? Keys, SubjectStrategy? Values, SchemaDepth Depth)
{
    /// <summary>Gets whether a check may parse schemas or data, which takes too long for a socket thread.</summary>
    public bool IsSlow => Depth != SchemaDepth.Id || Keys > SubjectStrategy.Topic || Values > SubjectStrategy.Topic;
}

/// <summary>Represents the registered schemas at one moment. Immutable.</summary>
public interface ISchemaView
{
    /// <summary>Returns the check for one batch of a topic.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="validation">What it demands.</param>
    /// <param name="isFinal">Whether the view was read after the batch had arrived.</param>
    IRecordCheck CheckOf(string topic, SchemaValidation validation, bool isFinal);
}

/// <summary>Provides a broker with the schemas of the cluster's registry. Thread-safe.</summary>
public interface ISchemaSource
{
    /// <summary>Gets the last view, which may lack the latest schemas; null if none was read yet. Never waits.</summary>
    ISchemaView? Last { get; }

    /// <summary>Returns a view with all schemas that were registered before the call, or within seconds why there is none.</summary>
    Task<SchemaReading> ReadAsync();
}

/// <summary>Represents the latest schemas, or why they could not be read.</summary>
public union SchemaReading(ISchemaView, string);
