namespace StreamHouse.Raft.Hosting.Links;

/// <summary>Runs work that reads a link which <see cref="LinkSocket.Blocks"/>. Bytes then reach it without the runtime's event thread and the pool.</summary>
internal static class OwnThread
{
    /// <param name="name">The name of the thread.</param>
    /// <param name="work">It must await nothing but its link, or it would block a thread of the pool.</param>
    public static Task<T> RunAsync<T>(string name, Func<Task<T>> work)
    {
        TaskCompletionSource<Task<T>> ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() => ended.SetResult(work())) { Name = name, IsBackground = true }.UnsafeStart();
        return ended.Task.Unwrap();
    }
}
