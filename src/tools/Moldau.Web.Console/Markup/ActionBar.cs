using Moldau.Web.Forms;

namespace Moldau.Web.Markup;

/// <summary>Writes the buttons beside the title of a page.</summary>
internal sealed class ActionBar(Html html)
{
    /// <summary>Writes a button that leads to another page.</summary>
    public void Link(string label, string address, Emphasis emphasis = Emphasis.None) =>
        html.Write($"<a class=\"button {Dialog.ClassOf(emphasis)}\" href=\"{address}\">{label}</a>");

    /// <summary>Writes a button that opens a form, with values for its subjects and other fields.</summary>
    public void Open(Form form, params (string Name, string Value)[] values) => Open(form, new FormValues(values));

    /// <summary>Writes a button that opens a form.</summary>
    public void Open(Form form, FormValues values, string? label = null) => FormMarkup.WriteDialog(html, form, values, label);

    /// <summary>Writes the button of a form that cannot be used at present. Its dialog says why.</summary>
    public void Refuse(Form form, string reason) =>
        Dialog.Write(html, $"refusal-{form.Path}", form.Title, form.Emphasis, () => html.Write($"<p>{reason}</p>"));
}
