namespace Moldau.Streams.Tests.Generated;

/// <summary>A record of a generated application, with the time that it must get. One without a value is a tombstone, or undecodable.</summary>
internal sealed record Event(string Topic, string Key, long? Value, long TimeMs)
{
    /// <summary>Gets when it was written, by the clock of the events.</summary>
    public long WrittenMs { get; init; } = TimeMs;

    /// <summary>Gets how far the clock of its producer is ahead.</summary>
    public long AheadMs { get; init; }

    public bool IsUndecodable { get; init; }

    /// <summary>Returns whether a key is one of those that follow the input to close its windows. All operators pass them on.</summary>
    public static bool Closes(string key) => key[0] == 'z';

    public override string ToString() => $"{Key}={Value}@{TimeMs}";
}
