//! The messages that a node has in service.

use super::SortedMap;
use super::node::Job;

/// The job on each core. Cores are allocated on first use, since a machine may have a thousand.
#[derive(Clone)]
pub(super) struct Cores<P> {
    jobs: Vec<Option<Job<P>>>,
    /// The allocated cores that have no job.
    idle: SortedMap<u64, ()>,
}

impl<P> Default for Cores<P> {
    fn default() -> Cores<P> {
        Cores { jobs: Vec::new(), idle: SortedMap::new() }
    }
}

impl<P> Cores<P> {
    /// Returns the allocated cores.
    pub fn as_slice(&self) -> &[Option<Job<P>>] {
        &self.jobs
    }
    pub fn busy_count(&self) -> usize {
        self.jobs.len() - self.idle.len()
    }
    /// Returns the lowest core without a job, which may not be allocated yet.
    pub fn first_idle(&self) -> usize {
        self.idle.keys().next().map_or(self.jobs.len(), |core| *core as usize)
    }
    /// Returns the size in bytes, excluding data that the messages point to.
    pub fn bytes(&self) -> usize {
        self.jobs.capacity() * size_of::<Option<Job<P>>>() + self.idle.bytes()
    }
    pub fn get(&self, core: usize) -> Option<&Job<P>> {
        self.jobs.get(core)?.as_ref()
    }
    pub fn get_mut(&mut self, core: usize) -> Option<&mut Job<P>> {
        self.jobs.get_mut(core)?.as_mut()
    }
    /// Iterates over the busy cores and their jobs.
    pub fn iter(&self) -> impl Iterator<Item = (usize, &Job<P>)> {
        super::work::count(self.jobs.len());
        self.jobs.iter().enumerate().filter_map(|(core, job)| Some((core, job.as_ref()?)))
    }
    /// Iterates over the busy cores and their jobs.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = (usize, &mut Job<P>)> {
        super::work::count(self.jobs.len());
        self.jobs.iter_mut().enumerate().filter_map(|(core, job)| Some((core, job.as_mut()?)))
    }
    /// Starts a job on an idle core, or on the next one to be allocated.
    pub fn start(&mut self, core: usize, job: Job<P>) {
        if core == self.jobs.len() {
            return self.jobs.push(Some(job));
        }
        self.idle.remove(&(core as u64));
        self.jobs[core] = Some(job);
    }
    pub fn take(&mut self, core: usize) -> Option<Job<P>> {
        let job = self.jobs.get_mut(core)?.take()?;
        self.idle.insert(core as u64, ());
        Some(job)
    }
}
