namespace Moldau.ServiceSupport.Topics;

/// <summary>Collects what the reader of the topic has done with the records of one transaction.</summary>
/// <remarks>The writer looks at it when it has a view beyond <paramref name="last"/>, which the reader publishes after it has noted them.</remarks>
/// <param name="first">The offset of the first record.</param>
/// <param name="last">The offset of the last record.</param>
internal sealed class WriteReceipt(long first, long last)
{
    /// <summary>Gets the offset after the records.</summary>
    public long End => last + 1;

    /// <summary>Gets whether the records were read, which means that they are committed.</summary>
    public bool IsCommitted { get; private set; }

    /// <summary>Gets why replay has ignored a record; null if it has applied all.</summary>
    public string? Problem { get; private set; }

    /// <summary>Notes a record that was replayed.</summary>
    public void Note(long offset, string? problem)
    {
        IsCommitted |= offset == last;
        if (offset >= first && offset <= last)
            Problem ??= problem;
    }
}
