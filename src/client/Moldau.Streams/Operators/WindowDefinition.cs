using Moldau.Client.Serialization;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;

namespace Moldau.Streams.Operators;

internal enum WindowKind
{
    Hopping,
    Sliding,
    Session,
}

/// <summary>
/// The windows of an aggregate. A window is kept under one time: its start, or the end of a session. The close time is the clock less
/// <see cref="LagMs"/>, and a window is closed when its time is at least <see cref="SpanMs"/> before that.
/// </summary>
/// <param name="Kind">The kind.</param>
/// <param name="SizeMs">The size; 0 for sessions.</param>
/// <param name="StepMs">The advance of hopping windows, or the gap of sessions.</param>
/// <param name="GraceMs">How long a window accepts records after its end.</param>
internal sealed record WindowDefinition(WindowKind Kind, long SizeMs, long StepMs, long GraceMs)
{
    /// <summary>Gets how long a closed window stays for queries.</summary>
    public long KeepMs { get; init; }

    public long LagMs => Kind == WindowKind.Session ? StepMs + GraceMs : GraceMs;

    /// <summary>Gets the size, and 1 more for the kinds whose end is inclusive.</summary>
    public long SpanMs => Kind == WindowKind.Hopping ? SizeMs : SizeMs + 1;

    /// <summary>Gets how long a closed window is needed: new sliding windows begin as copies of earlier ones.</summary>
    public long NeededMs => KeepMs + (Kind == WindowKind.Sliding ? 2 * SizeMs : 0);

    public string Shape =>
        Kind switch
        {
            WindowKind.Hopping => $"windows of {SizeMs} ms every {StepMs} ms",
            WindowKind.Sliding => $"sliding windows of {SizeMs} ms",
            _ => "sessions",
        };

    public WindowLayout NewLayout() =>
        new(
            Kind == WindowKind.Hopping ? WindowOrder.ByTime : WindowOrder.ByTime | WindowOrder.ByKey,
            Kind == WindowKind.Session,
            (Kind == WindowKind.Sliding ? 2 * SizeMs : SizeMs) + LagMs + KeepMs
        );

    public ISerde<Windowed<TKey>> KeySerde<TKey>(ISerde<TKey> keys) =>
        new WindowedSerde<TKey>(keys, Kind == WindowKind.Session ? null : SizeMs);
}
