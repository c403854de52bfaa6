namespace Moldau.Replication;

/// <summary>
/// Represents a partition in the fetch session of a follower that has all its records. Each request of the session repeats the partition's
/// last fetch, although the leader does not read it. Thread-safe.
/// </summary>
public interface IIdleFetch
{
    /// <summary>Gets when the last request arrived that has repeated the fetch.</summary>
    long RepeatedAtMs { get; }
}
