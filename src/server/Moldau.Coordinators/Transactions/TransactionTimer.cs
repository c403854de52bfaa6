using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Transactions;

/// <summary>Identifies a timer of the transaction coordinator.</summary>
internal closed record TransactionTimer : TimerKey;
