using Moldau.Client.Serialization;
using Moldau.Schemas;

namespace Moldau.Client.Schemas;

/// <summary>Defines the subjects under which schemas are registered (<c>value.subject.name.strategy</c>).</summary>
public enum SubjectNaming
{
    /// <summary>The topic with <c>-key</c> or <c>-value</c>: a topic has values of one type.</summary>
    Topic,

    /// <summary>The full name of the type: it is the same in all topics.</summary>
    Record,

    /// <summary>The topic and the full name of the type: a topic can have values of several types.</summary>
    TopicRecord,
}

internal static class SubjectNamingExtensions
{
    /// <summary>Returns the subject of a schema.</summary>
    /// <exception cref="SchemaException">The schema has no name, which the naming needs.</exception>
    public static string SubjectOf(this SubjectNaming naming, SerializationContext context, string? schemaName)
    {
        // A key of a primitive type has no name, whatever the naming of the values is.
        if (naming == SubjectNaming.Topic || (context.Part == RecordPart.Key && string.IsNullOrEmpty(schemaName)))
            return $"{context.Topic}-{(context.Part == RecordPart.Key ? "key" : "value")}";
        if (string.IsNullOrEmpty(schemaName))
            throw new SchemaException($"SubjectNaming.{naming} needs a schema with a name: a record in Avro, a title in JSON Schema");
        return naming == SubjectNaming.Record ? schemaName : $"{context.Topic}-{schemaName}";
    }
}
