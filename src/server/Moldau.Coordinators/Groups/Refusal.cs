using Moldau.Protocol;

namespace Moldau.Coordinators.Groups;

/// <summary>Represents why a request is refused.</summary>
/// <param name="Code">The error.</param>
/// <param name="Message">What the client shows to its user; null if the code is sufficient.</param>
internal readonly record struct Refusal(ErrorCode Code, string? Message = null);
