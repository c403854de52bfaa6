using Moldau.Protocol;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// The exception for a cleaning that ends without a result: the log was truncated, closed or shortened, or is no longer compacted, a
/// resource is missing, or the cleaner stops. The segments that were not replaced yet are unchanged.
/// </summary>
internal sealed class CleaningAbandonedException(TopicPartition partition) : Exception($"{partition}: the cleaning was abandoned");
