namespace Moldau.Metadata;

/// <summary>Identifies a deleted topic that is to be restored. A client gives it as the value of <see cref="RestoredTopicId.Key"/>.</summary>
/// <param name="Topic">The name that the topic had.</param>
/// <param name="Id">Its id; empty for the one of that name that was deleted last.</param>
public readonly record struct DeletedTopicName(string Topic, string Id)
{
    /// <summary>Parses the value of the setting for a new topic.</summary>
    public static DeletedTopicName Parse(string text, string newName) =>
        text.Split('@') is [var topic, var id] ? new(topic, id) : new(newName, text);

    /// <summary>Returns the value of the setting for a new topic. Earlier releases know only the form without another name.</summary>
    public string ToString(string newName) => newName == Topic ? Id : $"{Topic}@{Id}";
}
