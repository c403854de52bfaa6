namespace Moldau.Tables.Lake;

/// <summary>The exception for work that no longer fits its table, which another writer has changed. It starts again from the table.</summary>
internal sealed class SupersededException(string message) : Exception(message);
