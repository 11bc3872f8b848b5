namespace Coordination.WebConsole.Forms;

/// <summary>What a request knows about the form that it submits.</summary>
internal static class FormRequest
{
    extension(ConsoleRequest request)
    {
        /// <summary>The fields that the user has filled in.</summary>
        public FormFields Form
        {
            get => StateOf(request).Typed;
            set => StateOf(request).Typed = value;
        }

        /// <summary>Why the form has had no effect, for the top of its page; null if there is no such cause.</summary>
        public string? Error
        {
            get => StateOf(request).Error;
            set => StateOf(request).Error = value;
        }

        /// <summary>Reads all fields that were sent. It can be called several times.</summary>
        public async Task<FormFields> ReadFieldsAsync() =>
            StateOf(request).Sent ??= new FormFields((await request.ReadFormAsync()).ToDictionary());
    }

    private static State StateOf(ConsoleRequest request) => (State)(request.Http.Items[typeof(State)] ??= new State());

    private sealed class State
    {
        public FormFields? Sent { get; set; }

        public FormFields Typed { get; set; } = FormFields.None;

        public string? Error { get; set; }
    }
}
