using Moldau.Protocol;

namespace Moldau.Tables;

/// <summary>The exception for a table that cannot be defined or written. Its message says what to do, and holds no secret.</summary>
public sealed class TableException(TableFailure failure, string message) : Exception(message)
{
    /// <summary>Gets the kind of failure.</summary>
    public TableFailure Failure { get; } = failure;

    /// <summary>Gets the error of the cluster that has caused the failure, if there is one.</summary>
    public ErrorCode Code { get; init; }
}

/// <summary>Specifies the cause of a <see cref="TableException"/> or a <see cref="TableProblem"/>.</summary>
public enum TableFailure
{
    /// <summary>A definition or an option is not valid.</summary>
    Invalid,

    /// <summary>No table has the name.</summary>
    NotFound,

    /// <summary>Another table has the name or the destination.</summary>
    Exists,

    /// <summary>The destination is not below an allowed place, or nobody with Read on the topic has asked for the table.</summary>
    NotAllowed,

    /// <summary>The topic is missing, was created again, or cannot be read.</summary>
    Topic,

    /// <summary>The schema registry is not configured, does not answer, or refuses the worker.</summary>
    Registry,

    /// <summary>The object store fails.</summary>
    Store,

    /// <summary>The REST catalog fails.</summary>
    Catalog,

    /// <summary>The table at the destination is another one, is damaged, or was changed in a way that the worker cannot follow.</summary>
    Table,

    /// <summary>A defect of the worker. Its log has the details.</summary>
    Internal,

    /// <summary>The owner of the table may not read its topic.</summary>
    Access,
}
