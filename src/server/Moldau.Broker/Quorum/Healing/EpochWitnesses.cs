using Moldau.Raft;
using Moldau.Storage.Epochs;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>
/// Finds the right epochs of batches, which no checksum covers. An epoch lasts from one leader change record to the next, so that all
/// batches between them, the table of epochs and known ends of the log must agree. The majority is right.
/// </summary>
/// <param name="table">The epochs of the log, which may be outdated or damaged.</param>
/// <param name="ends">Offsets with the epoch of the record before them, such as the ids of snapshots.</param>
internal sealed class EpochWitnesses(IReadOnlyList<EpochStart> table, IReadOnlyList<OffsetAndEpoch> ends)
{
    /// <summary>Corrects the pieces, and removes those whose epoch cannot be determined. Returns the flaws.</summary>
    public List<Flaw> Correct(List<LogPiece> pieces)
    {
        List<List<LogPiece>> terms = LogPiece.Runs(pieces, splitsEpochs: true);
        List<Flaw> flaws = [];
        pieces.Clear();
        for (int i = 0; i < terms.Count; i++)
        {
            List<LogPiece> term = terms[i];
            LogPiece? before = pieces is [.., var last] && last.To == term[0].From ? last : null;
            int? epoch = Decide(term, before, i + 1 < terms.Count && terms[i + 1][0].From == term[^1].To ? terms[i + 1] : null);
            term[0].PrecedingEpoch = before?.Epoch ?? EpochBefore(term[0].From);
            foreach (LogPiece piece in term)
            {
                if (piece.Epoch != epoch)
                    flaws.Add(FlawOf(piece, epoch is null ? FlawKind.Bytes : FlawKind.Header));
                piece.Epoch = epoch ?? piece.Epoch;
            }

            if (epoch is not null)
                pieces.AddRange(term);
        }

        return flaws;
    }

    private static Flaw FlawOf(LogPiece piece, FlawKind kind) =>
        new(piece.Path, kind, piece.Position, piece.EndPosition) { From = piece.From, To = piece.To };

    // Epochs rise, which settles most ties.
    private int? Decide(List<LogPiece> term, LogPiece? before, List<LogPiece>? after)
    {
        KeyValuePair<int, long>? next = after is null ? null : Count(after).MaxBy(static each => each.Value);
        KeyValuePair<int, long>[] possible =
        [
            .. Count(term)
                .Where(each => each.Key > (before?.Epoch ?? 0) && !(each.Key >= next?.Key && each.Value < next?.Value))
                .OrderByDescending(static each => each.Value),
        ];
        return possible is [] || (possible is [var first, var second, ..] && first.Value == second.Value) ? null : possible[0].Key;
    }

    private Dictionary<int, long> Count(List<LogPiece> term)
    {
        (long from, long to) = (term[0].From, term[^1].To);
        IEnumerable<(int Epoch, long Votes)> votes =
        [
            .. term.Select(static piece => (piece.Epoch, (long)piece.Batches)),
            .. table.Where(entry => entry.StartOffset < to).TakeLast(1).Select(static entry => (entry.Epoch.Value, 1L)),
            .. ends.Where(end => from < end.Offset && end.Offset <= to).Select(static end => (end.Epoch, 1L)),
        ];
        return votes.AggregateBy(static vote => vote.Epoch, 0L, static (sum, vote) => sum + vote.Votes).ToDictionary();
    }

    private int EpochBefore(long offset) =>
        offset == 0
            ? 0
            : ends.Where(end => end.Offset == offset)
                .Select(static end => end.Epoch)
                .Concat(table.Where(entry => entry.StartOffset < offset).TakeLast(1).Select(static entry => entry.Epoch.Value))
                .FirstOrDefault(-1);
}
