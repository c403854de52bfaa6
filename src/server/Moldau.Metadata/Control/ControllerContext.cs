using Moldau.Metadata.Demoting;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Security.Quotas;

namespace Moldau.Metadata.Control;

/// <summary>Represents the circumstances in which the controller handles a request.</summary>
/// <param name="NowMs">The time in milliseconds of a monotonic clock.</param>
/// <param name="Access">The caller's principal and permissions.</param>
/// <param name="ApiVersion">The version of the request.</param>
/// <param name="NextOffset">The offset in the metadata log of the next record that the controller appends.</param>
public readonly record struct ControllerContext(long NowMs, Access Access, short ApiVersion, long NextOffset)
{
    /// <summary>
    /// Gets the time in milliseconds since the Unix epoch, for timestamps that clients and other nodes compare with their own clocks.
    /// </summary>
    public long UtcMs { get; init; }

    /// <summary>Gets the quota for creating and deleting partitions; null if none applies to the caller.</summary>
    public IMutationQuota? Quota { get; init; }

    /// <summary>
    /// Counts partitions that a request creates or deletes. Returns THROTTLING_QUOTA_EXCEEDED if the caller's quota refuses them.
    /// </summary>
    internal ApiError TakeQuota(int partitions) =>
        Quota?.TryTake(partitions) == false
            ? new ApiError(ErrorCode.ThrottlingQuotaExceeded, "The throttling quota has been exceeded.")
            : ApiError.None;
}

/// <summary>Represents the outcome of an operation: the records to append, and the response to send once they are committed.</summary>
/// <param name="Records">The records, in replay order.</param>
/// <param name="Response">The response if the append succeeds.</param>
/// <param name="IsAtomic">Whether the records must be appended as one batch, so that all of them are committed or none.</param>
public sealed record ControllerResult<T>(IReadOnlyList<MetadataRecord> Records, T Response, bool IsAtomic)
{
    /// <summary>Gets the demotion that the records begin or end; null if there is none.</summary>
    public DemotionChange? Demotion { get; init; }

    /// <summary>Gets why a node was refused, where the response has no room for that. The shell logs it.</summary>
    public string? Refusal { get; init; }

    /// <summary>Returns a result without records.</summary>
    public static ControllerResult<T> Of(T response) => new([], response, false);
}

/// <summary>Provides the controller's random numbers. Seeded in simulation.</summary>
public interface IControllerRandom
{
    /// <summary>Returns a new id that is not one of the reserved ids.</summary>
    Protocol.Uuid NewId();

    /// <summary>Returns a number from 0 up to, but not including, <paramref name="exclusiveMax"/>.</summary>
    int Next(int exclusiveMax);
}
