using System.Buffers;
using Microsoft.Extensions.Logging;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Security;

namespace Moldau.Broker.Node.Auditing;

/// <summary>
/// Writes the audit log to a file, one JSON object per line. A full file is renamed to <c>NAME.1</c>, which replaces the one before.
/// </summary>
internal sealed class AuditFile(string path, IFileSystem files, IScheduler scheduler, ILogger logger) : IAuditTarget
{
    /// <summary>Size at which a file of the audit log is replaced. Two are kept.</summary>
    private const long AuditFileBytes = 100_000_000;

    private bool hasFailed;

    public bool IsWithin(ResourceType type, string name) => false;

    public Task<bool> TryWriteAsync(IReadOnlyList<AuditEntry> entries, int missing) =>
        scheduler.ComputeOn(path, () => TryAppend(entries, missing));

    public void Close() { }

    private bool TryAppend(IReadOnlyList<AuditEntry> entries, int missing)
    {
        var lines = new ArrayBufferWriter<byte>();
        for (int i = 0; i < entries.Count; i++)
        {
            entries[i].Write(lines, i == 0 ? missing : 0);
            lines.Write("\n"u8);
        }

        try
        {
            if (files.FileExists(path) && files.FileLength(path) >= AuditFileBytes)
                files.Rename(path, $"{path}.1");
            using IFile file = files.Open(path, FileOpen.OpenOrCreate);
            file.Write(file.Length, lines.WrittenSpan);
            hasFailed = false;
        }
        catch (IOException failure)
        {
            // Once, not for each request.
            if (!hasFailed)
                logger.AuditLogFailed(path, failure.Message);
            hasFailed = true;
        }

        return !hasFailed;
    }
}
