namespace Moldau.Tiering.Records;

/// <summary>Describes a record of <c>__remote_log_metadata</c> that has not changed the state of a segment.</summary>
/// <param name="Kind">Why it has not.</param>
/// <param name="Detail">The segment and the states, or what is wrong with the bytes.</param>
public sealed record OddRecord(OddRecordKind Kind, string Detail);

/// <summary>Specifies why a record has not changed the state of a segment.</summary>
public enum OddRecordKind
{
    /// <summary>The segment has the state already, as after a retry.</summary>
    Repeated,

    /// <summary>
    /// The state of the segment does not allow the change, as when a former leader finishes a copy that is being deleted.
    /// </summary>
    Disallowed,

    /// <summary>The first record of the segment is missing.</summary>
    UnknownSegment,

    /// <summary>The record cannot be decoded, or has no meaning in the topic.</summary>
    Unreadable,
}
