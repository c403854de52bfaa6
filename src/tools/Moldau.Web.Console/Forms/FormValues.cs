namespace Moldau.Web.Forms;

/// <summary>Represents the content of a form: what a page fills in, or what the reader has sent.</summary>
internal sealed class FormValues
{
    private readonly Func<Field, string> valueOf;

    /// <summary>Initializes the content of a new form. Other fields have their initial values.</summary>
    public FormValues(params (string Name, string Value)[] values) =>
        valueOf = field => values.FirstOrDefault(each => each.Name == field.Name, (field.Name, field.Initial)).Item2;

    /// <summary>Initializes the content of a form that was sent.</summary>
    public FormValues(PageRequest sent) => valueOf = field => sent.Exact(field.Name);

    /// <summary>Gets what the change does to this subject; null for the hint of the form.</summary>
    public string? Hint { get; init; }

    /// <summary>Gets the values that are offered for a text field.</summary>
    public (string Field, IEnumerable<string> Values)? Suggestions { get; init; }

    /// <summary>Gets the warnings that the reader has to accept; null if there are none.</summary>
    public UnacceptedException? Unaccepted { get; init; }

    /// <summary>Returns the value of a field.</summary>
    public string this[Field field] => valueOf(field);
}

/// <summary>Thrown by a form whose checks have warnings that the reader has not accepted. Nothing has been changed.</summary>
/// <param name="warnings">The warnings, as phrases.</param>
/// <param name="consent">The value of <see cref="FormRequest.Accepted"/> that accepts them, for these values of the fields only.</param>
internal sealed class UnacceptedException(IReadOnlyList<string> warnings, string consent) : Exception("The change has warnings.")
{
    public IReadOnlyList<string> Warnings => warnings;

    public string Consent => consent;
}
