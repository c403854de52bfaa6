using System.Transactions;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>
/// Holds records that were added after a save and then cleared from the change tracker. They are lost as soon as the changes of that save are
/// committed. Not thread-safe.
/// </summary>
/// <param name="report">Reports lost records.</param>
internal sealed class DiscardedRecords(Action<List<KafkaOutboxRecord>> report)
{
    private readonly List<(Guid Transaction, List<KafkaOutboxRecord> Rows)> undecided = [];

    /// <summary>Reports records now, or when their transaction commits.</summary>
    /// <param name="unit">Where they were added. It has no transaction id once that transaction is committed.</param>
    /// <param name="ambient">The current ambient transaction.</param>
    /// <param name="rows">The records.</param>
    public void Add(UnitOfWork unit, Transaction? ambient, List<KafkaOutboxRecord> rows)
    {
        if (unit.TransactionId is { } id)
            undecided.Add((id, rows));
        else if (unit.Ambient is { Status: TransactionStatus.Active } && ambient is not null)
            ambient.TransactionCompleted += (_, _) => ReportUnlessAborted();
        else
            ReportUnlessAborted();

        void ReportUnlessAborted()
        {
            if (unit.Ambient is not { Status: TransactionStatus.Aborted })
                report(rows);
        }
    }

    /// <summary>Reports the records of a transaction, and forgets those of earlier ones, which were rolled back.</summary>
    public void OnCommitted(Guid transaction)
    {
        if (undecided.Where(each => each.Transaction == transaction).SelectMany(static each => each.Rows).ToList() is [_, ..] lost)
            report(lost);
        undecided.Clear();
    }
}
