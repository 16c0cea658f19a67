use std::collections::BTreeMap;

use super::*;
use crate::sim::{Digest, RngPurpose, RngStream};

fn assert_same(map: &SortedMap<u32, u64>, model: &BTreeMap<u32, u64>) {
    assert!(map.iter().eq(model.iter()) && map.iter().rev().eq(model.iter().rev()));
    assert!(map.clone().into_iter().eq(model.clone()));
    assert_eq!(Digest::of(map), Digest::of(model));
    // Inserting in another order gives other chunks.
    let collected: SortedMap<u32, u64> = model.iter().rev().map(|(key, value)| (*key, *value)).collect();
    assert_eq!(collected, *map);
}

#[test]
fn behaves_and_hashes_like_a_btree_map_while_it_grows_and_empties() {
    const ROUNDS_PER_PHASE: u64 = 1_500;
    let mut rng = RngStream::new(5, RngPurpose::Faults);
    let (mut map, mut model) = (SortedMap::new(), BTreeMap::new());
    let mut longest = 0;
    for round in 0..8 * ROUNDS_PER_PHASE {
        let key = rng.below(1_000) as u32;
        let is_growing = (round / ROUNDS_PER_PHASE).is_multiple_of(2);
        match rng.below(if is_growing { 12 } else { 4 }) {
            0 => assert_eq!(map.remove(&key), model.remove(&key)),
            1 => assert_eq!(map.pop_first(), model.pop_first()),
            2 => assert_eq!(map.pop_last(), model.pop_last()),
            3 => {
                *map.or_insert_with(key, || 7) += round;
                *model.entry(key).or_insert(7) += round;
            }
            _ => {
                map.insert(key, round);
                model.insert(key, round);
            }
        }
        assert_eq!((map.get(&key), map.len(), map.is_empty()), (model.get(&key), model.len(), model.is_empty()));
        longest = longest.max(map.len());
        if round % 97 == 0 {
            assert_same(&map, &model);
            assert!(map.values_after(|other| *other < key).eq(model.range(key..).map(|(_, value)| value)));
            assert_eq!(map.nth_key(key as usize / 4), model.keys().nth(key as usize / 4));
        }
    }
    assert!(longest > 5 * CHUNK_LEN && map.len() < CHUNK_LEN, "{longest} and {}", map.len());
}

#[test]
fn retain_may_empty_any_chunk() {
    for kept in [0..0, 0..10, 100..300, 490..500, 0..500] {
        let mut model: BTreeMap<u32, u64> = (0..500).map(|key| (key, 1)).collect();
        let mut map: SortedMap<u32, u64> = model.clone().into_iter().collect();
        map.retain(|key, _| kept.contains(key));
        model.retain(|key, _| kept.contains(key));
        map.values_mut().for_each(|value| *value += 1);
        model.values_mut().for_each(|value| *value += 1);
        assert_eq!((map.len(), map.is_empty()), (model.len(), model.is_empty()));
        assert_same(&map, &model);
    }
}

#[test]
fn iterating_from_both_ends_visits_each_entry_once() {
    let map: SortedMap<u32, u64> = (0..300).map(|key| (key, 0)).collect();
    for taken in [0, 1, 40, 150, 299] {
        let mut keys = map.keys().copied();
        assert!(keys.by_ref().take(taken as usize).eq(0..taken));
        assert!(keys.rev().eq((taken..300).rev()));
    }
}

#[test]
fn a_few_lasting_entries_keep_little_memory() {
    let mut map: SortedMap<u64, u64> = (0..10_000).map(|key| (key, key)).collect();
    for key in (0..10_000).filter(|key| key % 100 > 0) {
        map.remove(&key);
    }
    assert!(map.bytes() < 8 * map.len() * size_of::<(u64, u64)>(), "{}", map.bytes());
}
