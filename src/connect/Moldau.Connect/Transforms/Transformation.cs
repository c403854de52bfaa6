namespace Moldau.Connect.Transforms;

/// <summary>Changes or drops one record: a single message transformation (SMT). Each task has its own, so it needs no locks.</summary>
/// <param name="record">The record, which must stay as it is. Return a copy made with <c>with</c>, and new structs, maps and lists.</param>
/// <returns>The record to pass on, or null to drop it.</returns>
/// <exception cref="DataException">The record cannot be transformed.</exception>
public delegate ConnectRecord? Transformation(ConnectRecord record);
