using Moldau.Protocol;

namespace Moldau.Storage.Epochs;

/// <summary>Represents a leader epoch and its first offset.</summary>
public readonly record struct EpochStart(LeaderEpoch Epoch, long StartOffset);
