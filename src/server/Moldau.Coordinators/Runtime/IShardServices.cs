namespace Moldau.Coordinators.Runtime;

/// <summary>
/// Represents what the runtime does outside of a shard. What has come out of it is handled as an operation of the same shard. If the shard
/// has been unloaded meanwhile, it is dropped.
/// </summary>
public interface IShardServices
{
    /// <inheritdoc cref="CoordinatorResult.Ask"/>
    void Ask<TAnswer>(ShardQuestion<TAnswer> question, Func<long, Outcome<TAnswer>, CoordinatorResult> then);

    /// <inheritdoc cref="CoordinatorResult.Compute"/>
    void Compute<T>(Func<T> work, Func<long, Outcome<T>, CoordinatorResult> then);
}
