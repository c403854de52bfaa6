namespace Moldau.Streams.Tests.Generated;

/// <summary>A record of a generated application. One without a value is a tombstone in a table, and undecodable in a stream.</summary>
internal sealed record Event(string Topic, string Key, long? Value, long TimeMs)
{
    /// <summary>Returns whether a key is one of those that follow the input to close its windows. All operators pass them on.</summary>
    public static bool Closes(string key) => key[0] == 'z';

    public override string ToString() => $"{Key}={Value}@{TimeMs}";
}
