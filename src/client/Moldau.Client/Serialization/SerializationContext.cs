using System.Text;

namespace Moldau.Client.Serialization;

/// <summary>Defines the parts of a record that have a type.</summary>
public enum RecordPart
{
    /// <summary>The value.</summary>
    Value,

    /// <summary>The key.</summary>
    Key,
}

/// <summary>Represents the place of a key or value, from which serializers derive the name of its schema, for example.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Part">Whether it is the key or the value.</param>
public readonly record struct SerializationContext(string Topic, RecordPart Part)
{
    /// <summary>Gets the headers of the record. They are valid during the call only, and no part of the place that contexts compare.</summary>
    public SerializationHeaders Headers { get; init; }

    /// <summary>Gets where a deserializer reports data that it leaves out; null if nobody listens.</summary>
    internal ReadLossLog? Losses { get; init; }

    /// <summary>Returns whether another context has the same topic and part.</summary>
    public bool Equals(SerializationContext other) => Topic == other.Topic && Part == other.Part;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Topic, Part);

    private bool PrintMembers(StringBuilder text)
    {
        text.Append("Topic = ").Append(Topic).Append(", Part = ").Append(Part);
        return true;
    }
}
