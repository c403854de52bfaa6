namespace Moldau.Registry;

/// <summary>Represents a version in the topic that is ignored, because an earlier record gives its id to another schema.</summary>
/// <param name="Id">The id.</param>
/// <param name="Subject">The subject of the ignored version.</param>
/// <param name="Version">Its number.</param>
/// <param name="Holder">A subject of the schema that has the id; null if that was deleted.</param>
/// <param name="IsReplaced">Whether the subject has a version with that number, which stays.</param>
public sealed record IdConflict(int Id, string Subject, int Version, string? Holder, bool IsReplaced);
