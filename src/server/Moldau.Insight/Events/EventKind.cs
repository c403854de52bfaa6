namespace Moldau.Insight;

/// <summary>Represents a kind of event. <see cref="EventCatalog"/> has all of them.</summary>
/// <param name="Id">The id of its lines in the log.</param>
/// <param name="Name">The name, such as <c>member-removed</c>.</param>
/// <param name="SubjectType">What its subject is; one of <see cref="SubjectTypes"/>.</param>
/// <param name="Template">
/// Its message, with <c>{subject}</c> and the names of fields in braces. A part in square brackets is left out if one of its fields is.
/// </param>
/// <param name="Meaning">When it occurs, for the manual.</param>
public sealed record EventKind(int Id, string Name, string SubjectType, string Template, string Meaning)
{
    /// <summary>Gets whether somebody may have to act.</summary>
    public bool IsWarning { get; init; }

    /// <summary>Gets the fields that make two occurrences of one subject different events. Otherwise the second is a repeat.</summary>
    public IReadOnlyList<string> DistinctBy { get; init; } = [];

    /// <summary>
    /// Gets whether a few repeats a minute are logged if their fields differ, because they may be about other members or epochs.
    /// </summary>
    public bool LogsVariants { get; init; }

    /// <summary>Creates an occurrence without fields.</summary>
    public Occurrence Of(string subject) => new(this, subject);
}

/// <summary>What events are about. Scripts depend on the values: do not change them.</summary>
public static class SubjectTypes
{
    /// <summary>The subject is a group id.</summary>
    public const string Group = "group";

    /// <summary>The subject is the name of a topic.</summary>
    public const string Topic = "topic";

    /// <summary>The subject is a transactional id.</summary>
    public const string Transaction = "transaction";

    /// <summary>The subject is a <c>client.id</c>, or the address of a client that has sent none.</summary>
    public const string Client = "client";

    /// <summary>The subject is the path of a file, or the key of an object.</summary>
    public const string File = "file";

    /// <summary>The subject is the <c>node.id</c> of a broker.</summary>
    public const string Broker = "broker";

    /// <summary>The subject is the id of the cluster.</summary>
    public const string Cluster = "cluster";

    /// <summary>The subject is the name of a user, or another principal with its type, such as <c>Role:ops</c>.</summary>
    public const string Principal = "principal";

    /// <summary>The subject is the user of a quota, or else its client id or IP address.</summary>
    public const string Quota = "quota";
}
