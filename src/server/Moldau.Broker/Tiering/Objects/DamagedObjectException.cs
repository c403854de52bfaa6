using Moldau.Storage.Integrity;

namespace Moldau.Broker.Tiering.Objects;

/// <summary>The exception for a batch in the log of a remote segment that the validator has refused.</summary>
/// <param name="key">The key of the object.</param>
/// <param name="range">The damage, with positions in the whole log. It may end at the last byte that was downloaded.</param>
internal sealed class DamagedObjectException(string key, DamagedRange range)
    : Exception($"The object {key} has no valid batch at byte {range.Position}, offset {range.From}: {range.Problem}")
{
    public DamagedRange Range => range;
}
