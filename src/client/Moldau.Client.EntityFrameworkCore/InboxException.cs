using Moldau.Client.Failures;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>
/// The exception for an inbox that cannot tell whether a record is new, because the database fails or the group has gone back. The worker
/// pauses, and the record uses up no retries.
/// </summary>
public sealed class InboxException : Exception, IOutage
{
    internal InboxException(string message, Exception? inner = null)
        : base(message, inner) { }
}
