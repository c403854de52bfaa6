namespace Moldau.Streams;

/// <summary>Represents a key in a window of time.</summary>
/// <typeparam name="TKey">The type of the key.</typeparam>
/// <param name="Key">The key.</param>
/// <param name="Start">The start of the window, inclusive.</param>
/// <param name="End">The end: exclusive for tumbling and hopping windows, inclusive for sliding windows and sessions.</param>
public readonly record struct Windowed<TKey>(TKey Key, DateTimeOffset Start, DateTimeOffset End);
