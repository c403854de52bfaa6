using System.Globalization;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Logs;
using Moldau.Storage.Manifests;

namespace Moldau.Storage.Integrity;

/// <summary>
/// Represents <c>moldau.damage</c> in the folder of a damaged log, which Apache Kafka ignores. Its first line is the CRC-32C of the others,
/// which are <c>damaged FROM TO</c>, <c>missing FROM TO</c> for a range without bytes, <c>unapplied FROM TO</c>, or <c>epochs FROM TO</c>
/// for <see cref="LogDamage.DoubtfulEpochs"/>. It has no positions: the next start inspects the segments again. It has a copy, because the disk
/// that has damaged the log is likely to damage more, and a lost range may have no other evidence.
/// </summary>
internal static class DamageFile
{
    public const string Name = OwnLogFiles.Damage,
        Copy = OwnLogFiles.DamageCopy;

    private const string Damaged = "damaged",
        Missing = "missing",
        Unapplied = "unapplied",
        Epochs = "epochs";

    /// <summary>Reads the file. If it is damaged together with its copy, it stands for all offsets. Blocking.</summary>
    public static (OpeningDamage Ranges, OffsetRange? Unapplied, OffsetRange? Epochs) Read(
        LogState log,
        IReadOnlyList<string> names,
        out bool exists
    )
    {
        string path = Path.Join(log.Folder, Name);
        string? text = names.Contains(Name) ? FileHealing.ReadStoredText(log.Files, path) : null;
        string? lines = TextChecksum.Unseal(log.Partition.ToString(), text);
        bool isDamaged = text is not null && lines is null;
        if (lines is null && names.Contains(Copy))
            lines = FileHealing.ReadSealed(log, Copy);
        exists = text is not null || names.Contains(Copy);
        if (isDamaged)
        {
            FileHealing.Keep(log.Directory, log.Partition, path);
            log.Directory.Report(new DamagedFile(path, "the checksum is wrong", true, "the log is inspected again"));
        }

        if (lines is null)
            return (new OpeningDamage([]), exists ? new OffsetRange(0, long.MaxValue) : null, null);
        ILookup<string, OffsetRange> ranges = Manifest
            .Lines(lines)
            .ToLookup(static words => words[0], static words => new OffsetRange(Manifest.Number(words[1]), Manifest.Number(words[2])));
        KnownDamage[] known =
        [
            .. from kind in (string[])[Damaged, Missing]
            from each in ranges[kind]
            select new KnownDamage(each.From, each.To, kind == Damaged),
        ];
        return (new OpeningDamage(known), ranges[Unapplied].FirstOrDefault(), ranges[Epochs].FirstOrDefault());
    }

    /// <summary>Rewrites the file of a damaged log if it is lost or damaged itself. Blocking.</summary>
    public static void Scrub(LogState log)
    {
        if (!log.Damage.StopsCleaning)
            return;
        lock (log.Gate)
        {
            if (log.Damage.StopsCleaning && Array.Find([Name, Copy], name => FileHealing.ReadSealed(log, name) is null) is { } damaged)
                FileHealing.Run(
                    log,
                    Path.Join(log.Folder, damaged),
                    "the file is missing or has a wrong checksum",
                    "rewritten",
                    log.Damage.Rewrite
                );
        }
    }

    /// <summary>Returns the lines of the file, without its checksum.</summary>
    public static string Format(IReadOnlyList<DamagedRange> damaged, OffsetRange? unapplied, OffsetRange? epochs) =>
        string.Concat(damaged.Select(static range => Line(range.EndPosition > range.Position ? Damaged : Missing, range.From, range.To)))
        + (unapplied is null ? "" : Line(Unapplied, unapplied.From, unapplied.To))
        + (epochs is null || damaged.Count == 0 ? "" : Line(Epochs, epochs.From, epochs.To));

    /// <summary>Replaces the file, or deletes it if there is nothing to tell. Returns false if resources are missing. Blocking.</summary>
    public static bool TryWrite(LogState log, string lines)
    {
        try
        {
            foreach (string name in (string[])[Name, Copy])
            {
                if (lines.Length > 0)
                    AtomicFile.Write(log.Files, log.Folder, name, TextChecksum.Seal(log.Partition.ToString(), lines));
                else
                    log.Files.DeleteFile(Path.Join(log.Folder, name));
            }

            if (lines.Length == 0)
                log.Files.FlushDirectory(log.Folder);
            return true;
        }
        catch (DiskException missing) when (log.Directory.StaysOnlineAfter(missing))
        {
            return false;
        }
    }

    private static string Line(string kind, long from, long to) => string.Create(CultureInfo.InvariantCulture, $"{kind} {from} {to}\n");
}
