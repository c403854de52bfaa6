using Moldau.Insight;

namespace Moldau.Coordinators.Groups;

/// <summary>Represents an operation on a group, which collects events along with its records.</summary>
internal interface IEventDraft
{
    /// <summary>Gets the time of the operation, in milliseconds since 1970.</summary>
    long NowMs { get; }

    /// <summary>Adds an event, which counts only if the records are kept.</summary>
    void Report(Occurrence occurrence);
}
