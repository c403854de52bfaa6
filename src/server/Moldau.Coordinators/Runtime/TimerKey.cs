namespace Moldau.Coordinators.Runtime;

/// <summary>
/// Identifies a timer of a shard: each kind of timer is a record type of its own, whose properties say what the timer belongs to. Each
/// coordinator derives a closed hierarchy from this type, so that the compiler finds a timer that it does not handle.
/// </summary>
public abstract record TimerKey;

/// <summary>Sets or cancels a timer.</summary>
/// <param name="Key">The timer.</param>
/// <param name="DeadlineMs">When it fires, in milliseconds since 1970; null cancels it.</param>
public readonly record struct TimerCommand(TimerKey Key, long? DeadlineMs);
