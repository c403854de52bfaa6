using System.Globalization;
using Moldau.Protocol;
using Moldau.Raft;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>
/// Keeps the intact records that a replica had to remove from its log because of damage before them, until the log is whole again. They
/// may be the last copy: the replica itself, and others that are damaged elsewhere, continue their logs with them. Each file has
/// consecutive batches, and is named after their offsets and the epoch before them. Methods block. Not thread-safe.
/// </summary>
internal sealed class Salvage(IFileSystem files, string folder)
{
    private const string Prefix = OwnFiles.SalvagePrefix;

    private readonly List<LogPiece> pieces = [];

    /// <summary>Gets the records.</summary>
    public IReadOnlyList<LogPiece> Pieces => pieces;

    /// <summary>Reads the files that earlier runs have left.</summary>
    public Salvage Load()
    {
        pieces.Clear();
        foreach (string name in Names())
        {
            if (
                name.Split('_') is not [_, var first, _, var preceding]
                || Parse(first) is not { } from
                || Parse(preceding) is not { } epoch
            )
                continue;
            var survey = new LogSurvey(files);
            survey.Add(Path.Join(folder, name), from);
            survey.Settle(new EpochWitnesses([], epoch < 0 ? [] : [new OffsetAndEpoch(from, (int)epoch)]));
            pieces.AddRange(survey.Pieces);
        }

        return this;
    }

    /// <summary>Copies pieces of segments. They are durable when the call returns.</summary>
    public void Add(IEnumerable<LogPiece> intact)
    {
        foreach (List<LogPiece> run in LogPiece.Runs(intact, splitsEpochs: false))
        {
            string name = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{run[0].From}_{run[^1].To}_{run[0].PrecedingEpoch}");
            LogPiece.Copy(files, run, run[0].From, Path.Join(folder, name));
        }

        Load();
    }

    /// <summary>Returns batches that continue a log; none if there are no such batches.</summary>
    public ReadOnlyMemory<byte> Read(OffsetAndEpoch end)
    {
        foreach (LogPiece piece in pieces.Where(piece => piece.Continues(end)))
        {
            try
            {
                return piece.Read(files, end.Offset);
            }
            catch (IOException unusable) when (unusable is not DiskException { Failure: DiskFailure.Io })
            {
                // Another piece, or another replica, may have the records. The caller asks again.
            }
        }

        return default;
    }

    /// <summary>Deletes all files.</summary>
    public void Clear()
    {
        pieces.Clear();
        foreach (string name in Names())
            files.DeleteFile(Path.Join(folder, name));
    }

    private static long? Parse(string number) =>
        long.TryParse(number, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value) ? value : null;

    private IEnumerable<string> Names() => files.ListFiles(folder).Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal));
}
