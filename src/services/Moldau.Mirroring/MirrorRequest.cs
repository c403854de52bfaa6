using System.Text.Json.Serialization;

namespace Moldau.Mirroring;

/// <summary>Specifies what a user asks of the coordinator.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<MirrorVerb>))]
internal enum MirrorVerb
{
    /// <summary>Describes a mirror, or all.</summary>
    Status,

    /// <summary>Creates a mirror.</summary>
    Create,

    /// <summary>Replaces the definition of a mirror.</summary>
    Alter,

    /// <summary>Deletes a mirror that has no read-only topics.</summary>
    Delete,

    /// <summary>Stops copying.</summary>
    Pause,

    /// <summary>Undoes <see cref="Pause"/>.</summary>
    Resume,

    /// <summary>Plans or carries out a <see cref="MirrorOrder"/>.</summary>
    Order,

    /// <summary>Compares a part of a partition with the source.</summary>
    Compare,
}

/// <summary>Represents a request of a user. Properties may be added, and are never renamed.</summary>
/// <param name="Verb">What is asked.</param>
/// <param name="Name">The name of the mirror; null for the status of all.</param>
internal sealed record MirrorRequest(MirrorVerb Verb, string? Name)
{
    /// <summary>The name of the service that answers.</summary>
    public const string Service = "mirrors";

    /// <summary>Gets the new definition.</summary>
    public MirrorDefinition? Definition { get; init; }

    /// <summary>Gets whether a definition or a deletion is only checked.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Gets the order.</summary>
    public MirrorOrder? Order { get; init; }

    /// <summary>Gets what to compare.</summary>
    public ComparisonRequest? Comparison { get; init; }
}

/// <summary>Represents the answer to a <see cref="MirrorRequest"/>.</summary>
internal sealed record MirrorAnswer
{
    /// <summary>Gets the broker that has to be asked instead; null if this one has answered.</summary>
    [JsonPropertyName("steward")]
    public int? Coordinator { get; init; }

    /// <summary>Gets the status of the mirrors.</summary>
    public IReadOnlyList<MirrorStatus>? Mirrors { get; init; }

    /// <summary>Gets what a definition selects at the source.</summary>
    public MirrorPreview? Preview { get; init; }

    /// <summary>Gets the plan of an order.</summary>
    public MirrorPlan? Plan { get; init; }

    /// <summary>Gets the result of a comparison.</summary>
    public Comparison? Comparison { get; init; }
}

/// <summary>Describes what a definition selects.</summary>
/// <param name="SourceClusterId">The id of the source.</param>
/// <param name="Topics">The topics that are copied.</param>
/// <param name="NotCopied">The topics that match, and are not copied.</param>
internal sealed record MirrorPreview(string SourceClusterId, IReadOnlyList<string> Topics, IReadOnlyList<NotCopied> NotCopied)
{
    /// <summary>Gets what the source lacks or the definition leaves out, each with what follows from it.</summary>
    public IReadOnlyList<string> Warnings
    {
        get => field ?? [];
        init;
    }
}

/// <summary>Writes and reads the requests and answers.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(MirrorRequest))]
[JsonSerializable(typeof(MirrorAnswer))]
internal sealed partial class MirrorJson : JsonSerializerContext;
