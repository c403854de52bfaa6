using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>Reports damage to the metadata log and its repair, and quarantines the damaged bytes. Not thread-safe.</summary>
internal sealed class DamageLedger(IFileSystem files, LogDirectory directory)
{
    // More flaws at a time are repaired without a report of their own.
    private const int FlawsMax = 64;

    private readonly List<(string Path, string Problem)> open = [];

    /// <summary>Returns the exception for metadata that no other voter can replace.</summary>
    /// <param name="flaws">The damage.</param>
    /// <param name="offset">The first offset that cannot be restored.</param>
    /// <param name="otherwise">The cause if none of the flaws is.</param>
    /// <param name="plan">How the node would continue without the metadata; null if it has not looked.</param>
    public static MetadataLogCorruptException Beyond(IEnumerable<Flaw> flaws, long offset, Flaw otherwise, string? plan = null)
    {
        Flaw cause = flaws.FirstOrDefault(flaw => flaw.Kind != FlawKind.Header && !(flaw.To <= offset)) ?? otherwise;
        return new MetadataLogCorruptException(
            cause.Path,
            $"{cause.Description}. The metadata from offset {offset} on has no intact copy, because this node is the only voter. "
                + $"Put the latest copy of the folder {RaftNode.Partition}, from a broker or a backup, in its place and start the node, or restore "
                + $"the node with 'moldau restore'. {plan ?? $"To continue without a copy, start it with {MetadataRecovery.PlanSetting}"}"
        );
    }

    /// <summary>Reports flaws whose files are about to be replaced, and quarantines their bytes. Blocking.</summary>
    public void Mended(IEnumerable<Flaw> flaws, string remedy)
    {
        foreach (Flaw flaw in flaws.Take(FlawsMax))
        {
            Quarantine(flaw);
            directory.Report(new DamagedFile(flaw.Path, flaw.Description, IsRepaired: true, remedy));
        }
    }

    /// <summary>Reports flaws that remain until <see cref="Repaired"/>, once each, and quarantines their bytes. Blocking.</summary>
    public void Found(IEnumerable<Flaw> flaws)
    {
        foreach (Flaw flaw in flaws.Take(FlawsMax).Where(flaw => Open(flaw.Path, flaw.Description)))
            Quarantine(flaw);
    }

    /// <summary>Reports damage that remains until <see cref="Repaired"/>. Returns false if it is reported already.</summary>
    public bool Open(string path, string problem)
    {
        if (open.Count >= FlawsMax || open.Contains((path, problem)))
            return false;
        open.Add((path, problem));
        directory.Report(
            new DamagedFile(path, problem, IsRepaired: false, "the node replaces the metadata from its memory or from the quorum")
            {
                IsTracked = true,
            }
        );
        return true;
    }

    /// <summary>Reports the repair of all damage that has remained.</summary>
    public void Repaired()
    {
        foreach ((string path, string problem) in open)
            directory.Report(new DamagedFile(path, problem, IsRepaired: true, "the metadata is replaced"));
        open.Clear();
    }

    private void Quarantine(Flaw flaw)
    {
        if (flaw.EndPosition == flaw.Position || !files.FileExists(flaw.Path))
            return;
        using IFile file = files.Open(flaw.Path, FileOpen.Read);
        long length = Math.Clamp(Math.Min(flaw.EndPosition, file.Length) - flaw.Position, 0, int.MaxValue);
        directory.Quarantine.Keep(RaftNode.Partition, Path.GetFileName(flaw.Path), new FileRegion(file, flaw.Position, (int)length));
    }
}
